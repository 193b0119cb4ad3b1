/**
 * Fuzzes our parsers with seeded inputs, each parser in a thread with a board's heap. An input fails when the parser throws
 * something other than its refusal, breaks a property, takes too much processor time, hangs or runs out of memory.
 *
 *     node test/fuzz/run.ts --seconds 60                     each parser for a minute, from a new seed
 *     node test/fuzz/run.ts --only cel --seed 7 --seeds 1    one input again
 */
import { parseArgs } from 'node:util';
import { isMainThread, Worker, workerData } from 'node:worker_threads';
import { attempt, inputOf, TARGETS } from './fuzz.ts';

/** The API server's heap on a board of 1 GB, less what it holds anyway. */
const HEAP_MB = 256;
/** A parser that is at one input for this long hangs. */
const HANG_MS = 30_000;
/** Reports for each parser; more would be the same fault. */
const FAULTS_MAX = 5;

interface Job {
  readonly name: string;
  readonly first: number;
  readonly seeds: number;
  readonly seconds: number;
  readonly msMax: number;
  /** The seed at work, for the main thread to read. */
  readonly current: Float64Array;
}

async function work({ name, first, seeds, seconds, msMax, current }: Job): Promise<void> {
  const target = TARGETS[name];
  if (target === undefined) throw new Error(`no such parser: choose among ${Object.keys(TARGETS).join(', ')}`);
  const endMs = performance.now() + seconds * 1000;
  let [seed, taken, faults, slowestMs] = [first, 0, 0, 0];
  for (; seed < first + seeds && performance.now() < endMs && faults < FAULTS_MAX; seed += 1) {
    current[0] = seed;
    const input = inputOf(target, seed);
    const { isTaken, fault, ms } = await attempt(target, input);
    taken += Number(isTaken);
    slowestMs = Math.max(slowestMs, ms);
    if (fault === undefined && ms <= msMax) continue;
    faults += 1;
    const shown = JSON.stringify(
      input
        .toString('latin1')
        .replaceAll(/(.{1,40}?)\1{5,}/gs, '‹$1›…')
        .slice(0, 200),
    );
    console.log(`--only ${name} --seed ${seed} --seeds 1: ${fault ?? `${ms} ms`}; ${input.length} bytes: ${shown}`);
  }
  console.log(`${name}: ${seed - first} inputs, ${taken} taken, ${faults} faults, slowest ${Math.round(slowestMs)} ms`);
  process.exitCode = faults === 0 ? 0 : 1;
}

/** Whether all went well. */
async function supervise(job: Job): Promise<boolean> {
  const worker = new Worker(import.meta.filename, {
    workerData: job,
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
  });
  const report = (why: unknown): void =>
    console.log(`--only ${job.name} --seed ${job.current[0]} --seeds 1: ${String(why)}`);
  let last: number | undefined;
  const timer = setInterval(() => {
    if (last === job.current[0]) void worker.terminate().then(() => report('hangs'));
    last = job.current[0];
  }, HANG_MS);
  const code = await new Promise((resolve) => worker.on('error', report).on('exit', resolve));
  clearInterval(timer);
  return code === 0;
}

if (isMainThread) {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', multiple: true, default: Object.keys(TARGETS) },
      seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
      seeds: { type: 'string', default: 'Infinity' },
      seconds: { type: 'string', default: '10' },
      'ms-max': { type: 'string', default: '250' },
    },
  });
  const limits = { seeds: Number(values.seeds), seconds: Number(values.seconds), msMax: Number(values['ms-max']) };
  for (const name of values.only) {
    const current = new Float64Array(new SharedArrayBuffer(8));
    if (!(await supervise({ name, first: Number(values.seed), current, ...limits }))) process.exitCode = 1;
  }
} else await work(workerData as Job);
