import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { build } from 'esbuild';
import { descendantsOf } from '../../bench/cpu-seconds.ts';
import { NODE_DISK } from '../../src/api/local-volume.ts';
import { boardsWith, type MirrorRecord } from '../../src/api/mirror-record.ts';
import { release, type Verdict } from '../../src/api/mirror-rules.ts';
import type { Node, PersistentVolumeClaim } from '../../src/api/objects.ts';
import type { ApiClient } from '../../src/client/api-client.ts';
import { readMirror, type SeenVolume } from '../../src/client/read-mirror.ts';
import { nodes, persistentVolumes } from '../../src/client/resources.ts';
import { mirroredVolume } from '../../src/api/mirror-volume-plan.ts';
import { clearDaemonFolder } from '../../src/mirror/volume-mount.ts';
import { issue } from '../../src/pki/pki.ts';
import { changeRecord } from '../../src/shelf/claims/mirror-changes.ts';
import { callByLine } from '../../src/wire/line-call.ts';
import { startApiRelay } from './api-relay.ts';
import { boardsTree, writeQemu } from './boards-tree.ts';
import { startTestCluster } from '../apiserver/test-cluster.ts';
import { clientAs } from '../controller/real-cluster.ts';
import type { ForgetfulDisk } from '../fake/forgetful-disk.ts';
import { freePort } from '../fake/free-port.ts';
import { until } from '../rack/harness.ts';

/** Boards' parts `mirror` with real storage daemons and mounts, on loopback, around a real API server. No controller runs. */
export interface LoopbackShelf {
  readonly client: ApiClient;
  /** Makes a volume with a copy on each of the first `copies` boards. @returns its name */
  create(size: string, copies?: number): Promise<string>;
  record(volume: string): Promise<MirrorRecord>;
  change(volume: string, rule: (seen: SeenVolume) => Verdict): Promise<void>;
  /** Takes the volume from its writer, as the controller does. */
  fence(volume: string): Promise<void>;
  /** Lets the boards reach the API, or not. */
  setApi(isThere: boolean): void;
  /** Has the board's certificates, its disk and the part's run folder. */
  dir(board: string): string;
  /** The part as one file, and its arguments for a board. */
  command(board: string): readonly string[];
  /** Waits until exactly these copies are fresh. */
  untilFresh(volume: string, ...boards: string[]): Promise<void>;
  untilClosed(volume: string): Promise<void>;
  /** As the kubelet asks. @returns the folder */
  mount(board: string, volume: string): Promise<string>;
  /** Waits until the volume is closed. */
  unmount(board: string, volume: string): Promise<void>;
  image(board: string, volume: string): string;
  disk(board: string): Disk;
  /** Signals the board's part and its daemons. */
  signal(board: string, signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void;
  /** Kills the board's part and its daemons, and forgets its mounts and unflushed writes. */
  pull(board: string): Promise<void>;
  plug(board: string): void;
  /** Kills the part and the daemons of lent copies, as systemd does, and starts the part again. */
  restartPart(board: string): Promise<void>;
  /** The process group of the board's part and its daemons. */
  group(board: string): number;
  close(): Promise<void>;
}

type Disk = Pick<ForgetfulDisk, 'create' | 'fail' | 'restart' | 'remove'>;

interface ShelfOptions {
  /** Gives each board a disk of this kind and size; else a plain folder. */
  readonly disks?: { readonly Kind: new (path: string, seed: number) => Disk; readonly mib: number };
  /** Addresses in Nodes, where they are not those that the boards listen on. */
  readonly addresses?: Readonly<Record<string, string>>;
}

/** As in systemd/bramble-mirror.service, src/main.ts and src/board/parts.ts. */
export const NODE_FLAGS = [
  '--expose-gc',
  '--max-semi-space-size=2',
  '--max-old-space-size=100',
  '--v8-pool-size=1',
  '--no-sparkplug',
  '--no-parallel-scavenge',
  '--no-opt',
];

const ALLOCATOR = { MALLOC_ARENA_MAX: '2', MALLOC_TRIM_THRESHOLD_: '131072' };

/** Patience for everything on this shelf. */
export const WAIT = { timeoutMs: 90_000, everyMs: 100, signal: new AbortController().signal };

/** Why this machine cannot run a shelf; false when it can. */
export function whyNoShelf(): string | false {
  if (process.getuid?.() !== 0) return 'mounts need root';
  if (!existsSync('/dev/fuse') || !existsSync('/dev/loop-control')) return 'no FUSE or no loop devices';
  return boardsTree() === undefined && 'QEMU is taken from the tree of the rack, and no rack was up yet';
}

/** Runs this program again in a mount namespace of its own, and ends with it; returns at once in that namespace. */
export function enterOwnMounts(...moreNamespaces: string[]): void {
  if (process.env['BRAMBLE_OWN_MOUNTS'] !== undefined) return;
  const argv = ['--mount', ...moreNamespaces, process.execPath, ...process.argv.slice(1)];
  const env = { ...process.env, BRAMBLE_OWN_MOUNTS: '1' };
  process.exit(spawnSync('unshare', argv, { stdio: 'inherit', env }).status ?? 1);
}

/** Starts the shelf. Call enterOwnMounts() first. */
export async function startShelf(
  names: readonly string[],
  { disks, addresses }: ShelfOptions = {},
): Promise<LoopbackShelf> {
  const cluster = await startTestCluster();
  const relay = await startApiRelay(cluster.url);
  // One file, as boards have it: each plug starts it again.
  const program = join(cluster.folder, 'part.mjs');
  const banner = { js: "import { createRequire as load } from 'node:module'; const require = load(import.meta.url);" };
  const entryPoints = [join(import.meta.dirname, 'board-process.ts')];
  await build({ entryPoints, outfile: program, bundle: true, format: 'esm', platform: 'node', banner });
  const port = await freePort();
  const PATH = `${await writeQemu(join(cluster.folder, 'bin'))}:${process.env['PATH']}`;
  const env = { ...ALLOCATOR, PATH, NODE_COMPILE_CACHE: join(cluster.folder, 'compiled') };
  const dirOf = (board: string): string => join(cluster.folder, board);
  const client = clientAs(cluster, cluster.admin);
  const hostOf = (board: string): string => `127.0.0.${names.indexOf(board) + 1}`;
  const seed = Date.now() % 1000;
  const made = new Map(names.map((name, i) => [name, disks && new disks.Kind(join(dirOf(name), 'disk'), seed + i)]));
  const diskOf = (board: string): Disk => made.get(board) ?? assert.fail(`${board} has a plain folder`);
  const boards: Node[] = [];
  for (const name of names) {
    const path = join(dirOf(name), 'disk');
    await mkdir(path, { recursive: true });
    if (disks !== undefined) await diskOf(name).create(disks.mib);
    const subject = { commonName: `system:node:${name}`, organizations: ['system:nodes'] };
    const { authority } = cluster;
    const pair = await issue({
      authority,
      subject,
      usages: ['client', 'server'],
      lifetimeMs: 86_400_000,
      nowMs: Date.now(),
    });
    const files = { 'ca.crt': cluster.ca, 'node.crt': pair.certPem, 'node.key': pair.keyPem, 'disk/.disk': name };
    for (const [file, text] of Object.entries(files)) await writeFile(join(dirOf(name), file), text, { flush: true });
    const annotations = { [NODE_DISK]: JSON.stringify({ id: name, path, bytes: 2 ** 40 - boards.length }) };
    const status = {
      addresses: [{ type: 'InternalIP', address: addresses?.[name] ?? hostOf(name) }],
      conditions: [{ type: 'Ready', status: 'True' }],
    };
    boards.push(
      await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, annotations }, status }),
    );
  }
  const running = new Map<string, ChildProcess>();
  /** Process groups of a board's earlier parts, in which writers' daemons live on. */
  const earlier = new Map<string, readonly number[]>();
  const ask = async (board: string, op: string, volume: string): Promise<unknown> => {
    const socket = connect(join(dirOf(board), 'run/socket'));
    const request = { op, volume, namespace: 'default', name: 'pod', uid: 'pod' };
    return callByLine(socket, request, AbortSignal.timeout(WAIT.timeoutMs)).finally(() => socket.destroy());
  };
  let volumes = 0;
  const shelf: LoopbackShelf = {
    client,
    async create(storage, copies = 2) {
      const metadata = { namespace: 'default', name: 'data', uid: String((volumes += 1)), resourceVersion: '1' };
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } };
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec } as PersistentVolumeClaim;
      const storageClass = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: '' } as const;
      const facts = { nodes: boards, volumes: [], users: [], siblings: [], nowMs: 0 };
      const volume = mirroredVolume(
        claim,
        { ...storageClass, parameters: { copies: String(copies) } },
        names[0],
        facts,
      );
      if (typeof volume === 'string') throw new Error(volume);
      return (await client.create(persistentVolumes, volume)).metadata?.name ?? '';
    },
    record: async (volume) => until('a record', async () => (await readMirror(client, volume, 0))?.record, WAIT),
    change: async (volume, rule) => changeRecord(client, volume, rule),
    fence: async (volume) =>
      shelf.change(volume, (seen) => (seen.record.writer ? release(seen, seen.record.writer, 'unclean') : 'no writer')),
    setApi: (isThere) => relay.setOpen(isThere),
    dir: dirOf,
    command: (board) => [program, relay.url, dirOf(board), board, hostOf(board), String(port)],
    async untilFresh(volume, ...fresh) {
      const isSo = async (): Promise<boolean> =>
        boardsWith(await shelf.record(volume), 'fresh').join() === fresh.join();
      await until(`the fresh copies are on ${fresh.join()}`, isSo, WAIT);
    },
    async untilClosed(volume) {
      await until('the volume is closed', async () => (await shelf.record(volume)).writer === undefined, WAIT);
    },
    async mount(board, volume) {
      // Asks whether the part has heard of the volume; a refusal of the mount itself is for the test to see.
      await until(`${board} knows ${volume}`, async () => (await ask(board, 'unmount', volume)) === undefined, WAIT);
      return String(await ask(board, 'mount', volume));
    },
    async unmount(board, volume) {
      await ask(board, 'unmount', volume);
      await shelf.untilClosed(volume);
    },
    image: (board, volume) => join(dirOf(board), 'disk/.mirrors', volume, 'image'),
    disk: diskOf,
    group(board) {
      const pid = running.get(board)?.pid;
      if (pid === undefined) throw new Error(`${board} is off`);
      return pid;
    },
    signal(board, signal) {
      for (const group of earlier.get(board) ?? []) signalIfThere(-group, signal);
      if (signal !== 'SIGKILL') process.kill(-shelf.group(board), signal);
      else if (running.has(board)) signalIfThere(-shelf.group(board), signal);
    },
    async restartPart(board) {
      const [part, group] = [running.get(board) ?? assert.fail(`${board} is off`), shelf.group(board)];
      part.kill('SIGSTOP');
      const others = descendantsOf(group).filter((pid) => !readFileSync(`/proc/${pid}/cmdline`).includes('quorum'));
      for (const pid of [group, ...others]) signalIfThere(pid, 'SIGKILL');
      await once(part, 'exit');
      earlier.set(board, [...(earlier.get(board) ?? []), group]);
      shelf.plug(board);
    },
    async pull(board) {
      const child = running.get(board);
      if (child === undefined) return;
      shelf.signal(board, 'SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
      running.delete(board);
      earlier.delete(board);
      await clearDaemonFolder(join(dirOf(board), 'run'));
      await made.get(board)?.restart();
    },
    plug(board) {
      const argv = ['--pdeathsig=TERM', process.execPath, ...NODE_FLAGS, ...shelf.command(board)];
      running.set(board, spawn('setpriv', argv, { env, detached: true, stdio: ['ignore', 2, 2] }));
    },
    async close() {
      await Promise.all(names.map(async (board) => shelf.pull(board)));
      for (const board of names) await made.get(board)?.remove();
      relay.close();
      client.close();
      await cluster.close();
    },
  };
  for (const name of names) shelf.plug(name);
  return shelf;
}

function signalIfThere(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has ended.
  }
}
