import { setTimeout as sleep } from 'node:timers/promises';
import type { Lease, Pod } from '../../src/api/objects.ts';
import { isPodActive, isPodReady } from '../../src/api/pod-facts.ts';
import { type Rack, until } from '../rack/harness.ts';
import { aliveSince } from '../rack/heartbeats.ts';
import type { Day, Stage } from './day.ts';
import {
  addressesIn,
  householdPods,
  listIn,
  openControlBoards,
  placesIn,
  setUp,
  type Workload,
  workloadOf,
} from './household.ts';
import { type App, APPS, Visitors } from './visitors.ts';

export interface Outcome {
  readonly away: Readonly<Record<App, number>>;
  /** The workload of each pod that is gone or has failed, and of each whose container has restarted. */
  readonly replaced: readonly Workload[];
  readonly restarted: readonly Workload[];
  /** Broken promises that no slowness of this machine excuses. */
  readonly faults: readonly string[];
  /** Apps that were away for longer than their bounds. */
  readonly late: readonly App[];
}

const PATIENCE_SECONDS = 180;
/** Boards write what has changed to their cards 2 s later. */
const SAVED_MS = 3_000;
const LEASES = ['bramble-api-address', 'kube-scheduler', 'kube-controller-manager'];

/** Sets the household up and begins to visit it. The caller stops the visitors. */
export async function openStage(rack: Rack, isShort: boolean, signal: AbortSignal): Promise<Stage> {
  await openControlBoards(rack, true);
  await setUp(rack, signal);
  const visitors = new Visitors(await addressesIn(rack, signal));
  const wait: Stage['until'] = async (what, check, seconds) =>
    void (await until(what, check, { timeoutMs: seconds * 1000, everyMs: 1000, signal }));
  const answering: Stage['answering'] = async (apps) => {
    const check = async (): Promise<boolean> => visitors.unwell(apps).length === 0;
    await wait('all answer', check, PATIENCE_SECONDS).catch(() => {
      throw new Error(`no answer for ${PATIENCE_SECONDS} s from ${visitors.unwell(apps).join(', ')}`);
    });
  };
  const { boards } = rack.layout;
  return {
    ...placesIn(rack),
    rack,
    visitors,
    isShort,
    all: boards.map(({ name }) => name),
    control: boards.filter(({ role }) => role === 'control').map(({ name }) => name),
    last: async (seconds, short = seconds) => sleep((isShort ? short : seconds) * 1000, undefined, { signal }),
    answering,
    until: wait,
  };
}

/** Plays one day from a household in order until all answers again. */
export async function playDay(stage: Stage, day: Day, signal: AbortSignal): Promise<Outcome> {
  // The day before may have ended with a boot.
  if (day.prepare !== undefined) await aliveSince(stage.rack, Date.now(), PATIENCE_SECONDS * 1000, signal);
  const undo = await day.prepare?.(stage);
  try {
    return await playPrepared(stage, day, signal);
  } finally {
    await undo?.();
  }
}

async function playPrepared(stage: Stage, day: Day, signal: AbortSignal): Promise<Outcome> {
  const { rack, visitors } = stage;
  // After a boot the API may still show the pods as they were.
  await aliveSince(rack, Date.now(), PATIENCE_SECONDS * 1000, signal);
  await stage.answering();
  const before = await setUp(rack, signal);
  await Promise.all([stage.answering(), sleep(SAVED_MS)]);
  const leases = await leaseTerms(rack);
  visitors.reset();
  const faults: string[] = [];
  const note = (error: unknown): void => void faults.push(error instanceof Error ? error.message : String(error));
  await day.play(stage).catch(note);
  await rack.restore();
  await aliveSince(rack, Date.now(), PATIENCE_SECONDS * 1000, signal).catch(note);
  const isServing = (pod: Pod): boolean => workloadOf(pod) === 'job' || (isPodActive(pod) && isPodReady(pod));
  await stage
    .until('all pods are ready', async () => (await householdPods(rack)).every(isServing), PATIENCE_SECONDS)
    .catch(note);
  await stage.answering().catch(note);

  const { replaced, restarted } = compare(before, await householdPods(rack));
  for (const app of new Set(replaced))
    if ([...day.kept, ...day.untouched].includes(app)) faults.push(`${app} was replaced`);
  for (const app of new Set(restarted)) if (day.untouched.includes(app)) faults.push(`${app} was restarted`);
  if (day.keepsLeases === true)
    for (const [i, term] of (await leaseTerms(rack)).entries())
      if (term !== leases[i]) faults.push(`${LEASES[i]} changed hands`);
  const away = Object.fromEntries(APPS.map((app) => [app, visitors.away(app)])) as Record<App, number>;
  return { away, replaced, restarted, faults, late: APPS.filter((app) => away[app] > (day.bounds[app] ?? Infinity)) };
}

/** `cable  site 1.3/2 s  …  replaced: site  restarted: -  ok` */
export function lineOf(day: Day, { away, replaced, restarted, faults, late }: Outcome): string {
  const times = APPS.map((app) => `${app} ${away[app].toFixed(1)}/${day.bounds[app] ?? '-'}`.padEnd(app.length + 10));
  const wrong = [...faults, ...(late.length > 0 ? [`over the bound: ${late.join(', ')}`] : [])];
  const pods = `replaced: ${replaced.join(',') || '-'}  restarted: ${restarted.join(',') || '-'}`;
  return `${day.name.padEnd(13)} ${times.join(' ')} ${pods}  ${wrong.length === 0 ? 'ok' : `FAILED: ${wrong.join('; ')}`}`;
}

function compare(before: readonly Pod[], after: readonly Pod[]): Pick<Outcome, 'replaced' | 'restarted'> {
  const same = (pod: Pod): Pod | undefined =>
    after.find((one) => one.metadata?.uid === pod.metadata?.uid && isPodActive(one));
  const container = (pod: Pod | undefined): string | undefined => pod?.status?.containerStatuses?.[0]?.containerID;
  return {
    replaced: before.filter((pod) => same(pod) === undefined).map(workloadOf),
    restarted: before
      .filter((pod) => same(pod) !== undefined && container(same(pod)) !== container(pod))
      .map(workloadOf),
  };
}

/** Changes when a Lease is lost, even if its holder takes it again. */
async function leaseTerms(rack: Rack): Promise<readonly string[]> {
  const all = await listIn<Lease>(rack, '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases');
  const specs = LEASES.map((name) => all.find(({ metadata }) => metadata?.name === name)?.spec);
  return specs.map((spec) => `${spec?.holderIdentity} ${spec?.acquireTime}`);
}
