import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import type { RolloutOptions } from '../shelf/lifecycle/rollout.ts';
import { createProgress } from './progress.ts';
import { type ClusterFlags, withClusterFlags } from './with-client.ts';

/** The flags that `withRolloutFlags` adds. */
export interface RolloutFlags extends ClusterFlags {
  readonly hold: string;
  readonly timeout: string;
  readonly dryRun?: true;
}

/** The parts need this long to stop and start. */
const START_SECONDS = 10;
const TRIAL_SECONDS_MAX = 3600;

/** Adds the flags of a command that changes boards one after the other. */
export function withRolloutFlags(command: Command): Command {
  return withClusterFlags(command)
    .option('--dry-run', 'check and show what would change, and change nothing')
    .option('--hold <seconds>', 'how long a board must stay healthy before the next one begins', '60')
    .option('--timeout <seconds>', 'how long a board waits to be confirmed before it goes back by itself', '300');
}

/** The flags as options. @throws Error that names the wrong flag */
export function rolloutOptions({ hold, timeout }: RolloutFlags): RolloutOptions {
  if (!/^\d+$/.test(hold)) throw new Error(`--hold must be a whole number of seconds: got '${hold}'`);
  const [holdSeconds, trialSeconds] = [Number(hold), Number(timeout)];
  const least = holdSeconds + START_SECONDS;
  if (!Number.isInteger(trialSeconds) || trialSeconds < least || trialSeconds > TRIAL_SECONDS_MAX)
    throw new Error(
      `--timeout must be from ${least} (--hold and a start) to ${TRIAL_SECONDS_MAX} seconds: got '${timeout}'`,
    );
  return { holdSeconds, trialSeconds, clock: systemClock, progress: createProgress(process.stdout) };
}
