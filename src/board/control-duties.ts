import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { errorText } from '../api/error-text.ts';
import { copiesOfStore, copySchedule } from '../api/volume-copies.ts';
import { restoreFiles } from '../bootstrap/restore-files.ts';
import { createEventRecorder, type EventRecorder } from '../client/event-recorder.ts';
import { type Clock, systemClock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import { type Runnable, runTogether } from '../process/run-together.ts';
import { Turns } from '../process/turns.ts';
import { untilAborted } from '../process/until-aborted.ts';
import type { Call, Calls } from '../provisioner/call-server.ts';
import { CopyGateway } from '../provisioner/copy-gateway.ts';
import type { CopyServerOptions } from '../provisioner/copy-server.ts';
import type { Board } from './board.ts';
import { runNotifier } from './notifier.ts';
import { type Keeper, keeperOf, reportStoreCopy, storeCopyMark } from './store-copy-report.ts';

const LOOK_MS = 10 * 60_000;
/** The Node may not be there yet. */
const REPORT_AGAIN_MS = 10_000;
const COPY_AGAIN_MS = 3_600_000;
const DAY_MS = 86_400_000;
/** The copy of the store, the recovery file and the check share their files on the card. */
const backups = new Turns();

/**
 * A control board's agent also keeps the backups: it is the boards' gate to the copies, copies the store each night, and answers
 * `bramble backup` and `bramble board`. The server's process cannot: its sandbox writes to no NAS and restarts no unit.
 */
export function controlDuties(board: Board, runDir: string): Runnable & Pick<CopyServerOptions, 'calls' | 'relay'> {
  const keeper = keeperOf(board, runDir);
  const { client, name } = keeper;
  const log = board.log.part('store-copies');
  const recorder = createEventRecorder({ client, component: 'store-copies', host: name, clock: systemClock, log });
  const gateway = new CopyGateway(keeper);
  const nightly = { run: async (stop: AbortSignal) => runStoreCopies(keeper, { recorder, clock: systemClock }, stop) };
  const refill = async (stop: AbortSignal): Promise<void> => {
    if (existsSync(restoreFiles(board.files).refilling))
      await (await import('./refill-after-restore.ts')).refillAfterRestore(keeper, { clock: systemClock, log }, stop);
    await untilAborted(stop);
  };
  const notify = async (stop: AbortSignal): Promise<void> =>
    runNotifier({ client, board: name, recorder, clock: systemClock }, stop);
  const weekly = async (stop: AbortSignal): Promise<void> => {
    const time = board.config.systemUpdates;
    await (time === undefined
      ? untilAborted(stop)
      : (await import('./weekly-duty.ts')).runWeeklyDuty(board, time, stop));
  };
  return {
    calls: { ...gateway.calls, ...backupCalls(keeper, gateway), ...memberCalls(board) },
    relay: async (exchange, caller) => gateway.relay(exchange, caller),
    run: async (signal) =>
      runTogether([recorder, nightly, { run: refill }, { run: notify }, { run: weekly }], signal).finally(() =>
        client.close(),
      ),
  };
}

/** The calls of `bramble backup`. Their code is rarely needed, and is loaded then. */
export function backupCalls(keeper: Keeper, gateway: CopyGateway): Calls {
  const load = async () => import('./backup-calls.ts');
  const inTurn = (run: Call['run']): Call =>
    forAdministrators(async (...given) => backups.run('', async () => run(...given)));
  return {
    'copy-store': inTurn(async (_body, _caller, signal) =>
      (await import('./store-copies.ts')).copyStore(keeper, signal),
    ),
    'offer-recovery': inTurn(async (_body, _caller, signal) => (await load()).offerRecoveryFile(keeper, signal)),
    'recovery-part': forAdministrators(async ({ offset }) => (await load()).readOfferedPart(keeper, Number(offset))),
    'recovery-saved': forAdministrators(async (_body, _caller, signal) => (await load()).endOffer(keeper, signal)),
    'check-store': inTurn(async (_body, _caller, signal) => (await load()).checkStoreCopy(keeper, gateway, signal)),
    // Not in the turn of the store's copy: a large claim takes hours.
    'check-claim': forAdministrators(async (body, _caller, signal) =>
      backups.run('claims', async () => (await load()).checkClaimCopy({ keeper, gateway }, body, signal)),
    ),
  };
}

/** The calls of `bramble board`. */
function memberCalls(board: Board): Calls {
  const load = async () => import('./member-calls.ts');
  return {
    members: forAdministrators(async (_body, _caller, signal) => (await load()).listMembers(board.files, signal)),
    'remove-member': forAdministrators(async (body, _caller, signal) =>
      (await load()).removeMember(board.files, body['board'] ?? '', signal),
    ),
    'stand-down': forAdministrators(async (_body, _caller, signal) => (await load()).standDown(board, signal)),
    'lost-members': {
      callers: ['administrator'],
      run: async (_body, _caller, signal) => (await load()).lostMembers(board, signal),
    },
    'take-over': {
      callers: ['administrator'],
      run: async (_body, _caller, signal) => (await load()).takeOver(board, signal),
    },
  };
}

function forAdministrators(run: Call['run']): Call {
  return { callers: ['api', 'administrator'], run };
}

/** Copies the store each night until aborted. The board's Node tells how that ended, by Events and in its report. */
export async function runStoreCopies(
  keeper: Keeper,
  { recorder, clock }: { readonly recorder: EventRecorder; readonly clock: Clock },
  signal: AbortSignal,
): Promise<void> {
  const node = { kind: 'Node', apiVersion: 'v1', name: keeper.name, uid: keeper.name };
  let failedMs = -Infinity;
  while (!signal.aborted) {
    const isReported = await reportStoreCopy(keeper, {}, signal).then(
      () => true,
      () => false,
    );
    if (isReported && clock.monotonicMs() - failedMs >= COPY_AGAIN_MS && (await isDue(keeper, clock.nowMs()))) {
      try {
        const { copyStore } = await import('./store-copies.ts');
        recorder.record(node, 'Normal', 'StoreCopied', await backups.run('', async () => copyStore(keeper, signal)));
      } catch (error) {
        if (!signal.aborted) recorder.record(node, 'Warning', 'StoreCopyFailed', errorText(error));
        failedMs = clock.monotonicMs();
      }
    }
    await pause(clock, isReported ? LOOK_MS : REPORT_AGAIN_MS, signal);
  }
}

async function isDue({ files, name }: Keeper, nowMs: number): Promise<boolean> {
  // The first copy is that of the first night.
  const times = await Promise.all([storeCopyMark(files), files.pki].map((path) => stat(path).catch(() => undefined)));
  const lastMs = times.find((found) => found !== undefined)?.mtimeMs ?? 0;
  // A mark in the future was written while the clock was wrong.
  return (
    lastMs > nowMs + DAY_MS || (copySchedule('nightly', copiesOfStore(name), 'Local').next(lastMs) ?? Infinity) <= nowMs
  );
}
