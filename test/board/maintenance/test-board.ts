import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import type { KubeObject } from '../../../src/api/objects.ts';
import { runMaintenance } from '../../../src/board/maintenance/run-maintenance.ts';
import { loadBoardConfig } from '../../../src/bootstrap/board-config.ts';
import { boardFiles } from '../../../src/bootstrap/board-files.ts';
import { createToken, formatToken } from '../../../src/bootstrap/token.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { type Authority, createAuthority, issue } from '../../../src/pki/pki.ts';
import { silentLog } from '../../../src/process/log.ts';
import type { BoardLink } from '../../../src/shelf/lifecycle/board-link.ts';
import { linkTo } from '../../../src/shelf/lifecycle/open-boards.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';

/** A worker in a folder: the real server, TLS, trial.sh and tar; systemd's commands are stubs that note their arguments. */
export interface TestBoard {
  readonly root: string;
  readonly admin: BoardLink;
  readonly authority: Authority;
  /** A link with a certificate of this user. RBAC lets `reader` get nodes/log, and nobody else anything. */
  linkAs(user: string, authority?: 'own' | 'foreign'): Promise<BoardLink>;
  /** Runs a step of the board's trial.sh, as its timer or the next start would. */
  trial(...words: string[]): void;
}

export const TOKEN = formatToken(createToken(`sha256:${'a'.repeat(64)}`));
export const FIRST = 'bramble-000000000000';
const STUB = `#!/bin/sh
echo "$(basename "$0") $*" >>"$(dirname "$0")/calls"
case "$(basename "$0") $1" in
'systemctl show') printf 'ActiveState=active\\nInvocationID=1\\nJob=\\n\\nActiveState=active\\nInvocationID=2\\nJob=\\n' ;;
journalctl*) printf 'Error: it broke\\n{"level":"warn","msg":"failed once"}\\nbramble-agent.service: Main process exited, status=1\\n' ;;
esac
`;

/** Writes the files below a folder. */
function writeFiles(root: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

const packageJson = (version: string): string =>
  JSON.stringify({ name: 'bramble', version, formats: { writes: 3, reads: [3] } });

/** A tiny archive in the form of a release. @returns its path */
export function makeRelease(folder: string, version: string, architecture: string = process.arch): string {
  const [stage, path] = [join(folder, `${version}-${architecture}`), join(folder, `${version}-${architecture}.tar.gz`)];
  writeFiles(stage, { 'package.json': packageJson(version), [`node_modules/node-linux-${architecture}/bin/node`]: '' });
  execFileSync('tar', ['-C', stage, '-czf', path, '.']);
  return path;
}

/** Starts the board; it ends with the test. @param settings more lines of its config.yaml */
export async function startTestBoard(t: Test, settings = ''): Promise<TestBoard> {
  const root = mkdtempSync(join(tmpdir(), 'bramble-board-'));
  const nowMs = Date.now();
  const authorities = { own: await createAuthority('own', nowMs), foreign: await createAuthority('foreign', nowMs) };
  const times = { nowMs, lifetimeMs: 3_600_000 };
  const subject = { commonName: 'system:node:w1', organizations: ['system:nodes'] };
  const serving = await issue({ authority: authorities.own, subject, usages: ['server'], altNames: ['w1'], ...times });
  const stubs = ['systemctl', 'systemd-run', 'journalctl'].map((name) => `bin/${name}`);
  writeFiles(root, {
    ...Object.fromEntries(stubs.map((path) => [path, STUB])),
    'etc/bramble/config.yaml': `name: w1\nrole: worker\ntoken: "${TOKEN}"\n${settings}`,
    'etc/systemd/system/bramble-other.service': '',
    [`opt/${FIRST}/package.json`]: packageJson('0.3.0'),
    'var/lib/bramble/pki/ca.crt': authorities.own.certPem,
    'var/lib/bramble/pki/kubelet-server.crt': serving.certPem,
    'var/lib/bramble/pki/kubelet-server.key': serving.keyPem,
  });
  for (const path of stubs) chmodSync(join(root, path), 0o755);
  for (const part of ['join', 'agent'])
    symlinkSync('/dev/null', join(root, `etc/systemd/system/bramble-${part}.service`));
  symlinkSync(join(root, 'opt', FIRST), join(root, 'opt/bramble'));
  const path = process.env['PATH'];
  process.env['PATH'] = `${join(root, 'bin')}:${path}`;

  const files = boardFiles(root);
  const board = { files, config: await loadBoardConfig(files.config), log: silentLog };
  const listen = { host: '127.0.0.1', port: await freePort() };
  const stop = new AbortController();
  const running = runMaintenance({ board, client: reviewingClient(), listen, root }, stop.signal);
  t.teardown(async () => {
    stop.abort();
    await running;
    process.env['PATH'] = path;
    rmSync(root, { recursive: true });
  });
  const linkAs: TestBoard['linkAs'] = async (commonName, authority = 'own') => {
    const organizations = commonName === 'admin' ? ['system:masters'] : [];
    const user = { authority: authorities[authority], subject: { commonName, organizations }, altNames: [] };
    const { certPem: cert, keyPem: key } = await issue({ ...user, usages: ['client'], ...times });
    return linkTo({ name: 'w1', isControl: false, ...listen }, { ca: authorities.own.certPem, cert, key });
  };
  const admin = await linkAs('admin');
  while (
    await admin.state().then(
      () => false,
      (error: Error) => error.message.includes('not running'),
    )
  )
    await sleep(20);
  const script = join(files.data, 'upgrade/trial.sh');
  const trial = (...words: string[]): void =>
    void execFileSync('sh', [script, ...words], { env: { ...process.env, BRAMBLE_ROOT: root } });
  return { root, admin, authority: authorities.own, linkAs, trial };
}

function reviewingClient(): ApiClient {
  const create = async <T extends KubeObject>(_: unknown, review: T): Promise<T> => {
    const { user, resourceAttributes } =
      (review as { spec?: { user: string; resourceAttributes: Record<string, string> } }).spec ?? {};
    const allowed = user === 'reader' && resourceAttributes?.['subresource'] === 'log';
    return { ...review, status: { allowed } };
  };
  return Object.assign(createFakeApiClient(), { create });
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => void server.close(resolve));
  return port;
}
