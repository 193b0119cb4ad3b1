import type { NodeInfo } from './node-info.ts';
import type { PodInfo } from './pod-info.ts';

/** A node that would have room without its victims. */
export interface Candidate {
  readonly node: NodeInfo;
  /** Most important first. */
  readonly victims: readonly PodInfo[];
  /** How many of them go against their disruption budget. */
  readonly violations: number;
}

/** Sorts pods by what would be missed most. */
export function moreImportantFirst(a: PodInfo, b: PodInfo): number {
  return b.priority - a.priority || startedMs(a) - startedMs(b);
}

function startedMs({ pod }: PodInfo): number {
  const start = pod.status?.startTime;
  return start === undefined ? Infinity : Date.parse(start);
}

/** Fewest budgets violated, then lowest highest victim, then least sum of priorities, then fewest victims, then the victims that started last. */
export function pickCandidate(candidates: readonly Candidate[]): Candidate | undefined {
  const rank = ({ victims, violations }: Candidate): readonly number[] => {
    const highest = victims[0]?.priority ?? -Infinity;
    const important = victims.filter(({ priority }) => priority === highest);
    // Negative priorities must not make many victims look better than few: each is counted from the lowest there is.
    const sum = victims.reduce((total, { priority }) => total + priority + 2 ** 31, 0);
    return [violations, highest, sum, victims.length, -Math.min(...important.map(startedMs))];
  };
  const ranked = candidates.map((candidate) => ({ candidate, rank: rank(candidate) }));
  return ranked.sort((a, b) => compareLists(a.rank, b.rank))[0]?.candidate;
}

function compareLists(a: readonly number[], b: readonly number[]): number {
  for (const [index, value] of a.entries()) {
    const other = b[index] ?? 0;
    if (value !== other) return value < other ? -1 : 1;
  }
  return 0;
}
