import { createReadStream } from 'node:fs';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { errorText } from '../../api/error-text.ts';
import { CONTROL_ROLE } from '../../bootstrap/control-label.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ClientConfig, ClientIdentity } from '../../client/credentials.ts';
import { nodes } from '../../client/resources.ts';
import { httpsRequest } from '../../wire/http.ts';
import type { BoardUsage, UsageLink } from '../bench/board-usage.ts';
import {
  type BoardLink,
  type BoardState,
  type KeyState,
  MAINTENANCE_PORT,
  SIGNATURE_HEADER,
  type SystemState,
} from './board-link.ts';
import { type ReleaseFile, UNPACK_MS } from './release.ts';

/** Where a board listens. Its certificate must be for `name`. */
interface BoardAddress {
  readonly name: string;
  readonly isControl: boolean;
  readonly host: string;
  readonly port: number;
}

interface Call {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly json?: object;
  readonly release?: ReleaseFile;
  readonly timeoutMs?: number;
}

const ANSWER_MS = 60_000;
const STATE_MS = 20_000;
const KEEP_ALIVE_MS = 10_000;
const ANSWER_BYTES_MAX = 16 * 2 ** 20;

/** A link to each Node of the cluster. Links go to the boards directly, so they outlast a restart of the API servers. */
export async function openBoards(client: ApiClient, config: ClientConfig): Promise<readonly (BoardLink & UsageLink)[]> {
  const identity = await config.load();
  const { items } = await client.list(nodes);
  return items.map(({ metadata, status }) => {
    const name = metadata?.name ?? '';
    const host = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
    const isControl = metadata?.labels?.[CONTROL_ROLE] !== undefined;
    return linkTo({ name, isControl, host: host ?? `${name}.local`, port: MAINTENANCE_PORT }, identity);
  });
}

/** The link of that name. @throws Error that lists the boards */
export function boardNamed(boards: readonly BoardLink[], name: string): BoardLink {
  const board = boards.find((one) => one.name === name);
  if (board !== undefined) return board;
  throw new Error(`the cluster has no board ${name}; it has ${boards.map((one) => one.name).join(', ')}`);
}

/** A link over mutual TLS. */
export function linkTo(board: BoardAddress, identity: ClientIdentity): BoardLink & UsageLink {
  const ask = async (call: Call): Promise<string> => request(board, identity, call);
  const order = async (path: string, json: object): Promise<void> => void (await ask({ method: 'POST', path, json }));
  return {
    name: board.name,
    isControl: board.isControl,
    usage: async () => JSON.parse(await ask({ method: 'GET', path: '/usage' })) as BoardUsage,
    state: async () => JSON.parse(await ask({ method: 'GET', path: '/state', timeoutMs: STATE_MS })) as BoardState,
    upload: async (release) =>
      void (await ask({
        method: 'POST',
        path: `/release?sha256=${release.sha256}`,
        release,
        timeoutMs: 2 * UNPACK_MS,
      })),
    snapshot: async () => ask({ method: 'POST', path: '/snapshot', timeoutMs: UNPACK_MS }),
    begin: async (trial) => order('/trial', trial),
    confirm: async (id, keepsPrevious) => order('/confirm', { id, keepsPrevious }),
    undo: async (why) => order('/undo', { why }),
    logs: async (part, lines) =>
      ask({
        method: 'GET',
        path: `/logs?${new URLSearchParams({ part: part ?? '', lines: String(lines) }).toString()}`,
      }),
    doctor: async (isToFix) => ask(isToFix ? { method: 'POST', path: '/fix' } : { method: 'GET', path: '/doctor' }),
    renew: async (requestPem) => ask({ method: 'POST', path: '/certificate', json: { requestPem } }),
    system: async () => JSON.parse(await ask({ method: 'GET', path: '/system', timeoutMs: STATE_MS })) as SystemState,
    beginSystem: async (step) => order('/system', step),
    promote: async (token) => order('/promote', { token }),
    keys: async () => JSON.parse(await ask({ method: 'GET', path: '/keys', timeoutMs: STATE_MS })) as KeyState,
    takeKeys: async (next) => order('/keys', next),
    power: async (action) => order('/power', { action }),
  };
}

async function request(board: BoardAddress, identity: ClientIdentity, call: Call): Promise<string> {
  // A token is never shown to a board: a worker could pass it on.
  if (identity.cert === undefined || identity.key === undefined || identity.ca === undefined)
    throw new Error(
      "boards take only a kubeconfig with a client certificate and the cluster's authority, as `bramble kubeconfig` prints",
    );
  const { name, host, port } = board;
  const { method, path, json, release, timeoutMs = ANSWER_MS } = call;
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const tls = { ca: identity.ca, cert: identity.cert, key: identity.key, servername: name };
  const signal = AbortSignal.timeout(timeoutMs);
  const options = { ...tls, host, port, method, path, headers: headersOf(release), agent: false, signal };
  const outgoing = httpsRequest(options, resolve).on('error', reject);
  // A board that loses its power closes no connection.
  outgoing.setSocketKeepAlive(true, KEEP_ALIVE_MS);
  if (release === undefined) outgoing.end(json === undefined ? undefined : JSON.stringify(json));
  else createReadStream(release.path).on('error', reject).pipe(outgoing);
  const { statusCode, text } = await promise
    .then(async (response) => ({ statusCode: response.statusCode, text: await textOf(response) }))
    .catch((error: unknown) => {
      throw new Error(`${name} does not answer at ${host}:${port}: ${silenceOf(error)}`, { cause: error });
    })
    .finally(() => outgoing.destroy());
  if (statusCode !== 200) throw new Error(`${name}: ${text.trim().slice(0, 500)}`);
  return text;
}

function headersOf(release: ReleaseFile | undefined): OutgoingHttpHeaders {
  if (release === undefined) return {};
  return {
    'content-length': release.bytes,
    [SIGNATURE_HEADER]: Buffer.from(release.signature ?? '').toString('base64'),
  };
}

async function textOf(response: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error('its answer is too long');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

function silenceOf(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code === 'ECONNREFUSED') return 'its agent is not running, or is older than 0.3.0 and needs the playbook once';
  return code === 'ABORT_ERR' ? 'timed out' : errorText(error);
}
