import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { errorText } from '../../api/error-text.ts';
import { badRequest, StatusError } from '../../api/status.ts';
import { Authenticator } from '../../client/delegated/authenticator.ts';
import { exec, execAny } from '../../host/exec.ts';
import { Authorizer } from '../../kubelet/server/authorize.ts';
import { failureOf, sendText } from '../../kubelet/server/kubelet-call.ts';
import { systemClock } from '../../process/clock.ts';
import { isMap } from '../../settings/schema.ts';
import { LOGGED_PARTS, SIGNATURE_HEADER } from '../../shelf/lifecycle/board-link.ts';
import { UNPACK_MS } from '../../shelf/lifecycle/release.ts';
import { readBoardState } from './board-state.ts';
import { installRelease } from './install-release.ts';
import { readUsage } from './read-usage.ts';
import { readKeyState, takeKeys } from './keys.ts';
import { promote } from './promote.ts';
import { renewCaller } from './renew-caller.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';
import { beginSystemStep, readSystemState } from './system.ts';
import { beginTrial, confirmTrial, undoTrial } from './trial.ts';

interface Order {
  /** The subresource of `nodes` that the caller needs: `get` for GET, `create` for POST. */
  readonly right: 'upgrade' | 'log';
  readonly run: (
    options: MaintenanceOptions,
    request: IncomingMessage,
    query: URLSearchParams,
  ) => Promise<string | void>;
}

const BODY_BYTES_MAX = 256 * 1024;
const LINES_MAX = 10_000;
const DOCTOR_MS = 55_000;
/** This very release's command. */
const BRAMBLE = [process.execPath, '--disable-warning=ExperimentalWarning', process.argv[1] ?? ''];

const ORDERS: Readonly<Record<string, Order>> = {
  'GET /state': { right: 'upgrade', run: async (options) => JSON.stringify(await readBoardState(options)) },
  'POST /release': {
    right: 'upgrade',
    run: async (options, request, query) =>
      installRelease(options, request, {
        sha256: query.get('sha256') ?? '',
        bytes: Number(request.headers['content-length']),
        signature: Buffer.from(String(request.headers[SIGNATURE_HEADER] ?? ''), 'base64'),
      }),
  },
  'POST /snapshot': {
    right: 'upgrade',
    run: async ({ board }) => snapshot(join(board.files.data, 'before-upgrade.db')),
  },
  'POST /trial': { right: 'upgrade', run: async (options, request) => beginTrial(options, await bodyOf(request)) },
  'POST /confirm': { right: 'upgrade', run: async (options, request) => confirmTrial(options, await bodyOf(request)) },
  'POST /undo': { right: 'upgrade', run: async (options, request) => undoTrial(options, await bodyOf(request)) },
  'POST /power': { right: 'upgrade', run: async (_, request) => power(await bodyOf(request)) },
  'POST /certificate': {
    right: 'upgrade',
    run: async ({ board }, request) => renewCaller(board.files, request, (await bodyOf(request))['requestPem']),
  },
  'GET /system': { right: 'upgrade', run: async (options) => JSON.stringify(await readSystemState(options)) },
  'POST /system': {
    right: 'upgrade',
    run: async (options, request) => beginSystemStep(options, await bodyOf(request)),
  },
  'POST /promote': { right: 'upgrade', run: async (options, request) => promote(options, await bodyOf(request)) },
  'GET /keys': { right: 'upgrade', run: async (options) => JSON.stringify(await readKeyState(options)) },
  'POST /keys': { right: 'upgrade', run: async (options, request) => takeKeys(options, await bodyOf(request)) },
  'POST /fix': { right: 'upgrade', run: async () => doctor(['--fix']) },
  'GET /doctor': { right: 'log', run: async () => doctor([]) },
  'GET /usage': { right: 'log', run: async ({ board }) => JSON.stringify(await readUsage(board.files.data)) },
  'GET /logs': { right: 'log', run: async (_, __, query) => journal(query) },
};

/** Answers requests: the caller is known by certificate alone, RBAC decides, and one change runs at a time. */
export function answerOrders(
  options: MaintenanceOptions,
): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  const { client, board } = options;
  const nowMs = (): number => systemClock.monotonicMs();
  const [authenticator, authorizer] = [
    new Authenticator(client, nowMs),
    new Authorizer(client, board.config.name, nowMs),
  ];
  let isBusy = false;
  const answer = async (request: IncomingMessage): Promise<string | void> => {
    const signal = AbortSignal.timeout(DOCTOR_MS);
    const url = new URL(request.url ?? '/', 'https://board');
    const order = ORDERS[`${request.method} ${url.pathname}`];
    const caller = await authenticator.authenticate(request, signal);
    if (caller === undefined) throw new StatusError('Unauthorized', 'Unauthorized');
    if (order === undefined) throw new StatusError('NotFound', 'its release does not know this order');
    const verb = request.method === 'GET' ? 'get' : 'create';
    await authorizer.authorize(caller, { verb, subresources: [order.right] }, signal);
    if (verb === 'get') return order.run(options, request, url.searchParams);
    if (isBusy) throw new StatusError('Conflict', 'it is busy with another order: try again in a moment');
    board.log.info('maintenance was ordered', { order: url.pathname, user: caller.username });
    isBusy = true;
    return order.run(options, request, url.searchParams).finally(() => (isBusy = false));
  };
  return async (request, response) => {
    try {
      sendText(response, 200, (await answer(request)) ?? '');
    } catch (error) {
      sendText(response, failureOf(error).code, errorText(error));
    }
  };
}

async function bodyOf(request: IncomingMessage): Promise<Readonly<Record<string, unknown>>> {
  if (!(Number(request.headers['content-length']) <= BODY_BYTES_MAX)) throw badRequest('the order is too long');
  const body = await json(request).catch(() => undefined);
  if (!isMap(body)) throw badRequest('the order is no JSON object');
  return body;
}

/** In a process of its own, so that the agent never loads the store's client. */
async function snapshot(path: string): Promise<string> {
  await exec([...BRAMBLE, 'store', 'save', path], { timeoutMs: UNPACK_MS });
  return path;
}

/** Doctor ends with 1 when it finds something. */
async function doctor(flags: readonly string[]): Promise<string> {
  const { stdout, stderr } = await execAny([...BRAMBLE, 'doctor', '--json', ...flags], { timeoutMs: DOCTOR_MS });
  if (stdout === '') throw new Error(`bramble doctor failed: ${stderr.trim()}`);
  return stdout;
}

async function journal(query: URLSearchParams): Promise<string> {
  const [part, lines] = [query.get('part') ?? '', Number(query.get('lines'))];
  if (part !== '' && !LOGGED_PARTS.some((one) => one === part))
    throw badRequest(`there is no part ${part}; there are ${LOGGED_PARTS.join(', ')}`);
  if (!Number.isInteger(lines) || lines < 1 || lines > LINES_MAX)
    throw badRequest(`lines must be from 1 to ${LINES_MAX}`);
  const unit = part === 'containerd' ? part : `bramble-${part === '' ? '*' : part}`;
  const source = part === 'kernel' ? '--dmesg' : `--unit=${unit}`;
  const format = ['--quiet', '--no-pager', '--no-hostname', '--output=short-iso'];
  return (await exec(['journalctl', ...format, `--lines=${lines}`, source])).stdout;
}

/** A moment later, so that the answer gets out. */
async function power({ action }: Readonly<Record<string, unknown>>): Promise<void> {
  if (action !== 'reboot' && action !== 'poweroff') throw badRequest('action must be reboot or poweroff');
  await exec(['systemd-run', '--quiet', '--on-active=2', '--timer-property=AccuracySec=1s', 'systemctl', action]);
}
