import { vouchesNeeded, type Witnesses } from '../../api/sole-pod.ts';
import type { Clock } from '../../process/clock.ts';
import { pause } from '../../process/pause.ts';
import { unlessAborted } from '../../process/until-aborted.ts';

interface VouchRound {
  readonly witnesses: Witnesses;
  /** The witnesses of each pod, by uid. */
  readonly pods: ReadonlyMap<string, readonly string[]>;
  readonly isStart: boolean;
  readonly clock: Clock;
}

/** After a power cut the other boards come up at about the same time as this one. */
const AGAIN_MS = 500;

/** Settles when enough witnesses have vouched for each of the pods, all asked after this call. @throws when aborted before */
export async function gatherVouches(
  { witnesses, pods, isStart, clock }: VouchRound,
  signal: AbortSignal,
): Promise<void> {
  const vouched = new Map<string, readonly string[]>();
  const enough = Promise.withResolvers<void>();
  const hasEnough = ([uid, names]: [string, readonly string[]]): boolean =>
    names.filter((name) => vouched.get(name)?.includes(uid)).length >= vouchesNeeded(names.length);
  const uids = [...pods.keys()];
  const done = new AbortController();
  const asking = AbortSignal.any([signal, done.signal]);
  const ask = async (name: string): Promise<void> => {
    for (; !asking.aborted; await pause(clock, AGAIN_MS, asking)) {
      vouched.set(name, await witnesses.ask(name, uids, isStart).catch(() => []));
      if ([...pods].every(hasEnough)) enough.resolve();
      if (vouched.get(name)?.length === uids.length) return;
    }
  };
  if ([...pods].every(hasEnough)) return;
  for (const name of new Set([...pods.values()].flat())) void ask(name);
  await unlessAborted(enough.promise, signal).finally(() => done.abort());
}
