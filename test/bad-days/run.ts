import { parseArgs } from 'node:util';
import { openRack, until } from '../rack/harness.ts';
import { Random } from '../sim/raft/random.ts';
import type { Day } from './day.ts';
import { DAYS } from './days.ts';
import { tearDown } from './household.ts';
import { leftovers } from './leftovers.ts';
import { lineOf, openStage, playDay } from './play.ts';
import { holdToAFifth } from './slow-boards.ts';

const USAGE = `sudo npm run bad-days -- [DAY...] [--short] [--slow] [--seed N [--minutes 60]]

Plays bad days on the rack and prints a line for each: seconds away / bound for each app, and the pods that were replaced.
  --short     cuts the long waits
  --slow      holds each board to a fifth of a core, and judges no seconds
  --seed N    draws short days for --minutes, and judges no seconds
Afterwards the household is deleted, and the boards are searched for what it has left.

${DAYS.map(({ name, story }) => `  ${name.padEnd(13)} ${story}`).join('\n')}`;

function refuse(why: string): never {
  console.error(`${why}\n\n${USAGE}`);
  process.exit(2);
}

function readArguments() {
  const [flag, value] = [{ type: 'boolean' }, { type: 'string' }] as const;
  try {
    return parseArgs({
      allowPositionals: true,
      options: { short: flag, slow: flag, help: flag, seed: value, minutes: value },
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const { values, positionals } = readArguments();
if (values.help === true) {
  console.log(USAGE);
  process.exit(0);
}
const named = positionals.map((name) => DAYS.find((day) => day.name === name) ?? refuse(`There is no day "${name}".`));
const [seed, minutes] = [values.seed, values.minutes ?? '60'].map((text) =>
  text === undefined ? undefined : /^\d+$/.test(text) ? Number(text) : refuse(`"${text}" is no whole number.`),
);

function* drawn(days: readonly Day[], random: Random): Generator<Day> {
  const endMs = performance.now() + (minutes ?? 0) * 60_000;
  while (performance.now() < endMs) yield* [random.pick(days)].filter((day) => day !== undefined);
}

const stop = new AbortController();
process.once('SIGINT', () => stop.abort()).once('SIGTERM', () => stop.abort());
// The rack's own commands go on after an interrupt: they put the plugs back.
const rack = await openRack('cluster', new AbortController().signal);
const stage = await openStage(rack, values.short === true || seed !== undefined, stop.signal);
const release = values.slow === true ? holdToAFifth(stage.all) : undefined;
const isTimed = release === undefined && seed === undefined;
try {
  const chosen = named.length > 0 ? named : DAYS;
  for (const { name } of chosen.filter((day) => !day.fits(stage)))
    console.log(`${name.padEnd(13)} needs other boards than this rack has`);
  const days = chosen.filter((day) => day.fits(stage));
  for (const day of seed === undefined || days.length === 0 ? days : drawn(days, new Random(seed))) {
    const played = await playDay(stage, day, stop.signal).catch((error: unknown) => String(error));
    if (stop.signal.aborted) break;
    if (typeof played === 'string') {
      console.log(`${day.name.padEnd(13)} FAILED: ${played}`);
      process.exitCode = 1;
      continue;
    }
    const outcome = isTimed ? played : { ...played, late: [] };
    console.log(lineOf(day, outcome));
    if (outcome.faults.length + outcome.late.length > 0) process.exitCode = 1;
  }
} finally {
  release?.();
  stage.visitors.stop();
  await rack.restore();
  await tearDown(rack);
}
if (stop.signal.aborted) process.exit(130);
const isClean = async (): Promise<boolean> => (await leftovers(rack)).length === 0;
const left = await until('nothing is left', isClean, { timeoutMs: 150_000, everyMs: 3000, signal: stop.signal }).then(
  () => [],
  async () => leftovers(rack),
);
console.log(left.length === 0 ? 'left over: nothing' : `left over:\n  ${left.join('\n  ')}`);
if (left.length > 0) process.exitCode = 1;
