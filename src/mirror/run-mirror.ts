import { mkdir, readdir, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { internalAddressOf } from '../api/control-boards.ts';
import { copyBoards, copyLabel, copyOn, recordOf } from '../api/mirror-record.ts';
import type { Node, PersistentVolume } from '../api/objects.ts';
import { textOrder } from '../api/text-order.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { createInformer } from '../client/informer.ts';
import { nodes, persistentVolumes } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { listenWhenFree } from '../wire/listen-when-free.ts';
import { answerAgent, answerBoard } from './answer-calls.ts';
import { boardCaller, createBoardServer, type MirrorIdentity } from './board-calls.ts';
import { findLeftSessions } from './handover.ts';
import { type Known, KnownCopies } from './known-copies.ts';
import { VolumeKeeper } from './volume-keeper.ts';

export interface MirrorOptions {
  readonly client: ApiClient;
  /** This board's Node. */
  readonly board: string;
  readonly identity: MirrorIdentity;
  /** Where this board listens; all boards use the same port. */
  readonly host: string;
  readonly port: number;
  readonly runDir: string;
  /** As in MirrorContext; none unless set. */
  readonly launcher?: readonly string[];
  /** On disk: see KnownCopies. */
  readonly knownFile: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Serves this board's copies of mirrored volumes until aborted, and then closes them. */
export async function runMirror(options: MirrorOptions, signal: AbortSignal): Promise<void> {
  const { client, board, identity, host, port, runDir, launcher = [], clock, log } = options;
  await mkdir(join(runDir, 'users'), { recursive: true, mode: 0o700 });
  const left = await findLeftSessions(runDir);
  await rm(join(runDir, 'socket'), { force: true });
  const informer = createInformer(client, persistentVolumes, { labelSelector: copyLabel(board), clock, log });
  const recorder = createEventRecorder({ client, component: 'mirrored-volumes', host: board, clock, log });
  const boardNodes = createInformer(client, nodes, { transform: addressesOnly, clock, log });
  const known = new KnownCopies(options.knownFile);
  await known.load();
  const addressOf = (other: string): string | undefined => {
    const node = boardNodes.lister.get('', other);
    return node === undefined ? known.now.addresses[other] : internalAddressOf(node);
  };
  const remember = (): void =>
    void known
      .save(knownOf(informer.lister.list(), board, addressOf))
      .catch((error: unknown) => log.warn('the volumes cannot be noted for a start without the API', { error }));
  const call = boardCaller(identity, async (other) => {
    if (addressOf(other) === undefined) await boardNodes.synced(signal);
    const address = addressOf(other);
    if (address === undefined) throw new Error(`${other} has no address`);
    return { host: address, port };
  });
  const context = { client, board, runDir, launcher, call, known, recorder, clock, log };

  const serve = async (stop: AbortSignal): Promise<void> => {
    const keepers = new Map<string, VolumeKeeper>();
    const running: Promise<void>[] = [];
    const keep = (name: string): void => {
      if (!keepers.has(name)) {
        const keeper = new VolumeKeeper(context, name);
        keepers.set(name, keeper);
        running.push(keeper.run(left.get(name), stop));
      }
      keepers.get(name)?.ring();
    };
    for (const name of await readdir(join(runDir, 'users'))) if (!name.startsWith('.')) keep(name);
    for (const name of [...Object.keys(known.now.copies), ...left.keys()]) keep(name);
    informer.onChange((before, now) => keep((now ?? before)?.metadata?.name ?? ''));
    const keeperOf = (name: unknown): VolumeKeeper => {
      const keeper = stop.aborted ? undefined : keepers.get(String(name));
      if (keeper === undefined) throw new Error(`${board} serves no copy of the volume now`);
      return keeper;
    };
    const boards = createBoardServer(identity, (socket, caller) => void answerBoard(socket, caller, keeperOf));
    const agent = createServer((socket: Socket) => void answerAgent(socket, keeperOf));
    listenWhenFree(boards, { host, port }, log);
    listenWhenFree(agent, { path: join(runDir, 'socket') }, log);
    // Not before the API has listed the volumes: an empty cache would pass for a board without copies.
    await informer.synced(stop).catch(() => undefined); // rejects only when aborted
    if (!stop.aborted) {
      for (const source of [informer, boardNodes]) source.onChange(remember);
      remember();
    }
    await untilAborted(stop);
    await Promise.all(running);
    boards.close();
    agent.close();
  };
  await runTogether([informer, boardNodes, recorder, { run: serve }], signal);
}

function knownOf(
  volumes: readonly PersistentVolume[],
  board: string,
  addressOf: (board: string) => string | undefined,
): Known {
  const copies = volumes.flatMap((volume) => {
    const record = recordOf(volume);
    const own = record && copyOn(record, board);
    return own === undefined ? [] : [[volume.metadata?.name ?? '', { disk: own.disk, path: own.path }] as const];
  });
  const addresses = volumes.flatMap(copyBoards).flatMap((other) => {
    const address = addressOf(other);
    return address === undefined ? [] : [[other, address] as const];
  });
  return {
    copies: Object.fromEntries(copies.toSorted(byName)),
    addresses: Object.fromEntries(addresses.toSorted(byName)),
  };
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return textOrder(a, b);
}

function addressesOnly({ metadata, status }: Node): Node {
  const { name = '', uid = '', resourceVersion = '' } = metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, uid, resourceVersion },
    status: { addresses: status?.addresses ?? [] },
  };
}
