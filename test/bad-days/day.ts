import type { Rack } from '../rack/harness.ts';
import { householdPods, isSpread, type Places, type Workload } from './household.ts';
import { type App, APPS, type Visitors } from './visitors.ts';

export interface Stage extends Places {
  readonly rack: Rack;
  readonly visitors: Visitors;
  readonly all: readonly string[];
  readonly control: readonly string[];
  /** Waits for a time that the day is about; a short run cuts it to `short`. */
  readonly last: (seconds: number, short?: number) => Promise<void>;
  /** Waits until the apps answer. */
  readonly answering: (apps?: readonly App[]) => Promise<void>;
  readonly until: (what: string, check: () => Promise<boolean>, seconds: number) => Promise<void>;
  readonly isShort: boolean;
}

export interface Day {
  readonly name: string;
  readonly story: string;
  /** Whether the rack has the boards for it. */
  readonly fits: (stage: Stage) => boolean;
  /** Most seconds away. An app that is not named is expected to be away for as long as its board. */
  readonly bounds: Partial<Record<App, number>>;
  /** Workloads whose pods must be the same afterwards, and those whose containers must not even have restarted. */
  readonly kept: readonly Workload[];
  readonly untouched: readonly Workload[];
  /** Whether the API's address and the leads must stay where they are. */
  readonly keepsLeases?: boolean;
  /** Changes boards before the household is put in order. Gives the function that changes them back. */
  readonly prepare?: (stage: Stage) => Promise<() => Promise<void>>;
  /** Does the harm, and undoes it. Plugs and cables are put back by the caller. */
  readonly play: (stage: Stage) => Promise<void>;
}

export const EVERYBODY: readonly Workload[] = ['site', 'db', 'cache', 'job'];
export const each = (seconds: number): Day['bounds'] => Object.fromEntries(APPS.map((app) => [app, seconds]));
export const always = (): boolean => true;
export const hasTwoPlaces = ({ first, second }: Stage): boolean => first !== second;
/** The first board is lost, with the database and the Job. */
export const WITHOUT_FIRST = { site: 2, ingress: 3, inner: 3, cache: 2 } as const;

export async function spreadAgain(stage: Stage): Promise<void> {
  if (stage.isShort) return;
  await stage.until('the site is spread again', async () => isSpread(await householdPods(stage.rack), stage), 300);
}

/** Does a harm on boards for a time, and undoes it whatever happens. */
export async function during(
  { rack }: Stage,
  boards: readonly string[],
  [harm, cure]: readonly [string, string],
  work: () => Promise<void>,
): Promise<void> {
  try {
    await Promise.all(boards.map(async (board) => rack.exec(board, ['sh', '-ec', harm])));
    await work();
  } finally {
    // The work may have pulled a plug.
    await rack.restore();
    await Promise.all(boards.map(async (board) => rack.tryExec(board, ['sh', '-c', cure])));
  }
}

/** Commands for during(): drops the packets that come in and match. */
export function dropping(match: string): readonly [string, string] {
  const chain = `chain in { type filter hook ingress device host0 priority 0; ${match} drop; }`;
  return [`nft 'table netdev bad-days { ${chain}; }'`, 'nft delete table netdev bad-days'];
}
