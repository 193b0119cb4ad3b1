import { rename } from 'node:fs/promises';
import type { BoardFiles } from '../bootstrap/board-files.ts';
import { readStoreMember } from '../bootstrap/join-store.ts';
import { restoreFiles } from '../bootstrap/restore-files.ts';
import { exec } from '../host/exec.ts';
import type { StoreMemberState } from '../shelf/lifecycle/removal-plan.ts';
import type { EtcdClient } from '../store/client/etcd-client.ts';
import type { Board } from './board.ts';
import { OWN_PROGRAM } from './store-copy-report.ts';
import { LOCAL_STORE, openStore, saveSnapshot, tryRestore } from './store-snapshot.ts';

/** What a control board does for `bramble board remove`, `replace` and `recover`. */

const ANSWER_MS = 3_000;
/** An election is over by then. */
const MAJORITY_MS = 10_000;
/** The caller gets its answer, and ends its work with this board, before units stop. */
const FAREWELL = '--on-active=3s';

/** The store's members, and which of them answer. */
export async function listMembers(files: BoardFiles, signal: AbortSignal): Promise<readonly StoreMemberState[]> {
  return withStore(files, async (store) =>
    Promise.all(
      (await store.memberList({ signal })).map(async ({ name, isLearner, clientUrls: [url] }) => ({
        name,
        isLearner,
        isAlive: url !== undefined && (await answers(store, url, signal)),
      })),
    ),
  );
}

/** Takes a board's member out of the store, if it is in. The store itself refuses to give up its majority. */
export async function removeMember(files: BoardFiles, board: string, signal: AbortSignal): Promise<void> {
  await withStore(files, async (store) => {
    const member = (await store.memberList({ signal })).find(({ name }) => name === board);
    if (member !== undefined) await store.memberRemove(member.id, { signal });
  });
}

/** Stops store and server of a board that is no member any more. @throws Error while it is one */
export async function standDown(board: Board, signal: AbortSignal): Promise<void> {
  if (!(await isRemoved(board, signal))) throw new Error('this board is still a member of the store');
  await later(['systemctl', 'stop', 'bramble-server', 'bramble-store']);
}

/** Whether the other members say that this board is none of them. False when they do not answer. */
export async function isRemoved({ files, address, config }: Board, signal: AbortSignal): Promise<boolean> {
  const own = await readStoreMember(files.storeMember, address);
  if (own === undefined || own.otherClientUrls.length === 0) return false;
  const store = openStore(files, own.otherClientUrls);
  try {
    const members = await store.memberList({ signal, timeoutMs: ANSWER_MS });
    return !members.some(({ name, peerUrls }) => name === config.name || peerUrls.includes(own.peerUrl));
  } catch {
    return false;
  } finally {
    store.close();
  }
}

/** The addresses of the other members when this one has no majority; empty when it has. @throws Error when one of them answers */
export async function lostMembers({ files, address }: Board, signal: AbortSignal): Promise<readonly string[]> {
  return withStore(files, async (store) => {
    if (!(await answers(store, LOCAL_STORE, signal)))
      throw new Error('the store on this board does not run: see bramble logs');
    if (
      await store.memberList({ signal, timeoutMs: MAJORITY_MS }).then(
        () => true,
        () => false,
      )
    )
      return [];
    const { otherClientUrls = [] } = (await readStoreMember(files.storeMember, address)) ?? {};
    if (otherClientUrls.length === 0) throw new Error('the store on this board knows no other members');
    for (const url of otherClientUrls)
      if (await answers(store, url, signal))
        throw new Error(
          `the member at ${new URL(url).hostname} answers: wait for a majority, or switch that board off for good`,
        );
    return otherClientUrls.map((url) => new URL(url).hostname);
  });
}

/** Leaves a snapshot for `bramble join` to found a store from, and restarts the board's units. */
export async function takeOver(board: Board, signal: AbortSignal): Promise<void> {
  if ((await lostMembers(board, signal)).length === 0)
    throw new Error('the store has a majority again: nothing was changed');
  const { snapshot } = restoreFiles(board.files);
  await saveSnapshot(board.files, `${snapshot}.part`, signal);
  await tryRestore(OWN_PROGRAM, `${snapshot}.part`, signal);
  await rename(`${snapshot}.part`, snapshot);
  await later(['systemctl', 'restart', 'bramble-join']);
}

/** Runs a command outside of the agent's unit, which the command may stop. */
async function later(argv: readonly string[]): Promise<void> {
  await exec(['systemd-run', '--collect', FAREWELL, '--timer-property=AccuracySec=100ms', ...argv]);
}

async function answers(store: EtcdClient, url: string, signal: AbortSignal): Promise<boolean> {
  return store.status(url, { signal, timeoutMs: ANSWER_MS }).then(
    () => true,
    () => false,
  );
}

async function withStore<T>(files: BoardFiles, use: (store: EtcdClient) => Promise<T>): Promise<T> {
  const store = openStore(files);
  try {
    return await use(store);
  } finally {
    store.close();
  }
}
