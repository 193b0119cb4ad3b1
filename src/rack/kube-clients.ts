import { chmod, chown, mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execAny } from '../host/exec.ts';
import { execOnBoard } from './board-exec.ts';
import { debianArchitecture } from './base-tree.ts';
import { API_PORT } from './host-ruleset.ts';
import type { Board, Layout } from './layout.ts';
import { Patience } from './patience.ts';
import { RackError } from './rack-error.ts';
import { boardPaths } from './rack-paths.ts';
import type { RackPaths } from './rack-paths.ts';

/** How long a cluster that forms may show nothing new; what it is at is shown meanwhile. */
const STILL_MS = 600_000;
/** Time limit of one question, on a machine where a program takes long to start. A board that does not answer is asked again. */
const ASK_TIMEOUT_MS = 60_000;
const POLL_MS = 500;
const CONTROL_ROLE = 'node-role.kubernetes.io/control-plane';

const LOADERS = {
  amd64: { loader: 'lib64/ld-linux-x86-64.so.2', libraries: 'usr/lib/x86_64-linux-gnu' },
  arm64: { loader: 'lib/ld-linux-aarch64.so.1', libraries: 'usr/lib/aarch64-linux-gnu' },
};

/** Puts kubectl and etcdctl of the base tree into .rack/bin, to run here with the tree's own C library. */
export async function writeClients(paths: RackPaths, base: string): Promise<void> {
  const { loader, libraries } = LOADERS[debianArchitecture(process.arch)];
  await mkdir(paths.bin, { recursive: true });
  for (const name of ['kubectl', 'etcdctl']) {
    const path = join(paths.bin, name);
    await writeFile(
      path,
      `#!/bin/sh\nexec "${base}/${loader}" --library-path "${base}/${libraries}" "${base}/usr/bin/${name}" "$@"\n`,
    );
    await chmod(path, 0o755);
  }
}

/**
 * Asks the founding board for an administrator's kubeconfig, once it can give one, and writes it for who called sudo.
 * Its server is the floating address, which this machine reaches over the bridge, or the forwarded port here.
 */
export async function writeKubeconfig(
  paths: RackPaths,
  layout: Layout,
  apiPort: number | null,
  onProgress: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const server = apiPort === null ? `https://${layout.apiAddress}:${API_PORT}` : `https://127.0.0.1:${apiPort}`;
  const founder = layout.boards.find((board) => board.isFounder)?.name ?? '';
  // Whatever address leads there, the certificate is good for the Service's name.
  const argv = ['bramble', 'kubeconfig', '--server', server, '--tls-server-name', 'kubernetes.default.svc'];
  const patience = new Patience(STILL_MS);
  for (;;) {
    const { code, stdout, stderr } = await execOnBoard(paths, founder, argv, { timeoutMs: ASK_TIMEOUT_MS, signal });
    if (code === 0) {
      onProgress('');
      await writeFile(paths.kubeconfig, stdout, { mode: 0o600 });
      const [uid, gid] = [process.env['SUDO_UID'], process.env['SUDO_GID']];
      if (uid !== undefined && gid !== undefined) await chown(paths.kubeconfig, Number(uid), Number(gid));
      return;
    }
    const why = lastLine(stderr) || `ended with ${code}`;
    onProgress(why);
    if (patience.isOver(await keysMade(paths, founder), performance.now())) {
      throw new RackError(`${founder} gives no kubeconfig: ${why}; see npm run rack -- logs ${founder}`);
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}

/** Runs the rack's kubectl with its kubeconfig; gives what it said whatever its exit code. */
export async function kubectl(
  paths: RackPaths,
  argv: readonly string[],
  options: { readonly input?: string; readonly timeoutMs?: number; readonly signal: AbortSignal },
): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }> {
  // Its cache would otherwise be put into the home of whoever runs this.
  const cache = `--cache-dir=${join(paths.root, 'kubectl-cache')}`;
  return execAny([join(paths.bin, 'kubectl'), `--kubeconfig=${paths.kubeconfig}`, cache, ...argv], options);
}

/** Waits until every board is a Node that is Ready and has its role. @throws RackError that names those which are not */
export async function waitForNodes(
  paths: RackPaths,
  layout: Layout,
  onProgress: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const patience = new Patience(STILL_MS);
  for (;;) {
    const argv = ['get', 'nodes', '--output=json', '--request-timeout=10s'];
    const { code, stdout, stderr } = await kubectl(paths, argv, { timeoutMs: ASK_TIMEOUT_MS, signal });
    const { known, ready } = code === 0 ? readNodes(stdout, layout) : { known: 0, ready: new Set<string>() };
    const missing = layout.boards.map(({ name }) => name).filter((name) => !ready.has(name));
    const why = code === 0 ? '' : ` (${lastLine(stderr) || `kubectl ended with ${code}`})`;
    onProgress(`${ready.size} of ${layout.boards.length}${why}`);
    if (missing.length === 0) return;
    if (patience.isOver(known + ready.size, performance.now())) {
      throw new RackError(`not Ready: ${missing.join(' ')}${why}; see npm run rack -- logs ${missing[0]}`);
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}

function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

/** How far a board's founding or joining is: the keys and certificates it has. */
async function keysMade(paths: RackPaths, board: string): Promise<number> {
  const pki = join(boardPaths(paths, board).persistent, 'bramble/pki');
  return (await readdir(pki).catch(() => [])).length;
}

/**
 * Reads a NodeList: how many Nodes there are, and the names of those that are Ready. A control board counts once it has its role,
 * which its API server may give it after its agent has reported.
 */
export function readNodes(nodeList: string, layout: Layout): { readonly known: number; readonly ready: Set<string> } {
  const { items } = JSON.parse(nodeList) as {
    items: {
      metadata: { name: string; labels?: Record<string, string> };
      status?: { conditions?: { type: string; status: string }[] };
    }[];
  };
  const isReady = ({ name, role }: Board): boolean => {
    const node = items.find(({ metadata }) => metadata.name === name);
    const hasRole = role !== 'control' || node?.metadata.labels?.[CONTROL_ROLE] !== undefined;
    return (
      hasRole && (node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false)
    );
  };
  return { known: items.length, ready: new Set(layout.boards.filter(isReady).map(({ name }) => name)) };
}
