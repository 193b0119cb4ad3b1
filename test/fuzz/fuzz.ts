import { Random } from '../sim/raft/random.ts';
import { mutate } from './mutate.ts';
import type { Target } from './target.ts';
import { TEXT_TARGETS } from './text-targets.ts';
import { WIRE_TARGETS } from './wire-targets.ts';

export const TARGETS: Readonly<Record<string, Target>> = { ...TEXT_TARGETS, ...WIRE_TARGETS };

export interface Outcome {
  readonly isTaken: boolean;
  /** Undefined unless the parser has failed. */
  readonly fault: string | undefined;
  /** Processor time of this thread. */
  readonly ms: number;
}

/** The input of a seed. */
export function inputOf(target: Target, seed: number): Buffer {
  return mutate(new Random(seed), target);
}

/** Gives a parser one input. */
export async function attempt(target: Target, input: Buffer): Promise<Outcome> {
  await Promise.resolve(); // patterns get a new budget, as for each request
  const before = process.threadCpuUsage();
  const ms = (): number => process.threadCpuUsage(before).user / 1000;
  try {
    target.run(input);
    return { isTaken: true, fault: undefined, ms: ms() };
  } catch (error) {
    return {
      isTaken: false,
      fault: target.isRefusal?.(error) === true ? undefined : String(error).slice(0, 200),
      ms: ms(),
    };
  }
}
