/**
 * `npm test`: every test file, the checks, and a rack that is made for the rack tests and taken down again. Says at
 * the end how many passed, failed and were skipped, and why those were skipped.
 *
 *   node test/run.ts            all
 *   node test/run.ts --no-rack  without the rack (not root, or no time)
 */
import { spawn } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { debianBin } from './debian-programs.ts';

interface Stage {
  readonly name: string;
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Test files of a stage are counted; other stages only succeed or fail. */
  readonly isTests?: boolean;
}

interface Counts {
  passed: number;
  failed: number;
  readonly skipped: string[];
}

/** Folders whose tests start servers, containers or networks; the others go beside a rack that is being made. */
const PEERS = /\/(sim|store|contract|kubelet|proxy|network|ingress|apiserver)\//;
/** One test's own limit; tap's is 30 s, too short on a loaded board. */
const ENV = {
  TAP_TIMEOUT: '300',
  // Every host tests with the same kubectl and etcd: Debian 13's, where its mirror could be reached.
  PATH: `${debianBin('trixie')}:${process.env['PATH']}`,
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../node_modules/.cache/compiled'),
};

const unit = globSync('test/**/*.test.ts')
  .filter((file) => !file.startsWith('test/rack/'))
  .toSorted();
const light = unit.filter((file) => !PEERS.test(file));
const heavy = unit.filter((file) => PEERS.test(file));
const isRoot = process.getuid?.() === 0;
const wantsRack = isRoot && !process.argv.includes('--no-rack');

const onRack = (name: string, ...files: readonly string[]): Stage => ({
  name,
  argv: ['node', '--test', '--test-concurrency=1', ...files.map((file) => `test/rack/${file}.test.ts`)],
  isTests: true,
});
/** A rack, and what waits most of its time on it. */
const rackUp: readonly Stage[] = [
  { name: 'a rack of five boards', argv: ['node', 'src/main.ts', 'up'] },
  onRack('boards that die', 'dead-boards'),
];
const rackStages: readonly Stage[] = [
  onRack(
    'tests on the rack',
    'cluster',
    'homelab',
    'ingress',
    'terminal',
    'wrong-boards',
    'certificates',
    'restore',
    'plugs',
    'boards',
  ),
  {
    name: 'nothing is left of the rack',
    argv: ['node', '--test', 'test/rack/down.test.ts'],
    env: { BRAMBLE_TEST_DOWN: '1' },
    isTests: true,
  },
];

/** Much of a test is waiting: one more at a time than there are cores, on the least that this is made for. */
const tests = (files: readonly string[]): string[] => ['node', '--test', '--test-concurrency=3', ...files];

/** One group after the other. The lines of a group run side by side, and the stages of a line in turn. */
const groups: readonly (readonly (readonly Stage[])[])[] = [
  [[{ name: 'clients and servers of other makers', argv: ['node', 'test/debian-programs.ts'] }]],
  [[{ name: 'parts with real peers', argv: tests(heavy), isTests: true }]],
  [
    [
      { name: 'pure code and small machines', argv: tests(light), isTests: true },
      { name: 'checks', argv: ['npm', 'run', '--silent', 'check'] },
    ],
    ...(wantsRack ? [rackUp] : []),
  ],
  ...(wantsRack ? [[rackStages]] : []),
];

/** Runs one stage to its end, showing what it prints. */
async function run(stage: Stage, counts: Counts): Promise<void> {
  const startMs = performance.now();
  process.stdout.write(`\n== ${stage.name}\n`);
  const [program = '', ...rest] = stage.argv;
  const child = spawn(program, rest, {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, ...ENV, ...stage.env },
  });
  let text = '';
  child.stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString('utf8');
    const end = text.lastIndexOf('\n') + 1;
    for (const line of text.slice(0, end).split('\n')) read(line, stage, counts);
    text = text.slice(end);
  });
  const code = await new Promise<number>((resolve) => child.once('close', (status) => resolve(status ?? 1)));
  if (code !== 0 && (stage.isTests !== true || counts.failed === 0)) counts.failed += 1;
  process.stdout.write(
    `== ${stage.name}: ${code === 0 ? 'well' : `ended with ${code}`} after ${Math.round((performance.now() - startMs) / 1000)} s\n`,
  );
}

/** Shows counts, failures, comments and skips among the test runner's lines, not the thousands that passed. */
function read(line: string, stage: Stage, counts: Counts): void {
  if (stage.isTests !== true) return void (line !== '' && process.stdout.write(`${line}\n`));
  const count = /^ℹ (pass|fail|skipped) (\d+)/.exec(line);
  if (count?.[1] === 'pass') counts.passed += Number(count[2]);
  if (count?.[1] === 'fail') counts.failed += Number(count[2]);
  if (/# (SKIP|skip)/.test(line) || /^\s*﹣/.test(line)) counts.skipped.push(line.trim());
  if (!/^\s*(✔|▶|﹣|$)/.test(line)) process.stdout.write(`${line}\n`);
}

const counts: Counts = { passed: 0, failed: 0, skipped: [] };
const runLine = async (line: readonly Stage[]): Promise<void> => {
  for (const stage of line) await run(stage, counts);
};
for (const group of groups) await Promise.all(group.map(runLine));
if (counts.skipped.length > 0) process.stdout.write(`\nskipped:\n${[...new Set(counts.skipped)].join('\n')}\n`);
if (!wantsRack) process.stdout.write(`\nskipped: the rack's tests (${isRoot ? '--no-rack' : 'they need root'})\n`);
process.stdout.write(`\n${counts.passed} passed, ${counts.failed} failed, ${counts.skipped.length} skipped\n`);
process.exitCode = counts.failed === 0 ? 0 : 1;
