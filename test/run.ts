/**
 * `npm test`: every test file, the checks, and a rack that is made for the rack tests and taken down again. Says at
 * the end how many passed, failed and were skipped, and why those were skipped.
 *
 *   npm test                    all
 *   npm test -- --no-rack       without the rack (not root, or no time)
 *   npm test -- --long          with the long proofs that are test files
 *   npm test -- test/raft       the files whose paths begin so, and no checks
 */
import { globSync } from 'node:fs';
import { command, files, inTurn, sideBySide, type Stage, starvedFiles, type Tally } from './runner/stage.ts';

/** These take longest, and so begin first. */
const SLOW = /package\.test|cluster\.test|containerd\.test|\/clients\//;
/** The rack's files that run last, in this order: they bound seconds, and by then the other lanes have ended. */
const RACK_LAST = ['plugs', 'boards', 'down'];
/** These want a cluster in which nothing has happened yet. */
const RACK_FIRST = ['cluster'];

/** Proofs that take a quarter of an hour, and run only when named. */
const BY_NAME = ['test/rack/upgrade.test.ts'];

const words = process.argv.slice(2);
const prefixes = words.filter((word) => !word.startsWith('--'));
const isRoot = process.getuid?.() === 0;
const wantsRack = isRoot && !words.includes('--no-rack');
if (words.includes('--long')) process.env['BRAMBLE_TEST_LONG'] = '1';
if (prefixes.length === 0) process.env['BRAMBLE_TEST_DOWN'] = '1';

const chosen = globSync('test/**/*.test.ts')
  .filter((file) =>
    prefixes.length === 0 ? !BY_NAME.includes(file) : prefixes.some((prefix) => file.startsWith(prefix)),
  )
  .toSorted();
if (chosen.length === 0) throw new Error(`no test file begins with ${prefixes.join(' or ')}`);
const onRack = chosen.filter((file) => file.startsWith('test/rack/')).toSorted((a, b) => turnOf(a) - turnOf(b));
const offRack = chosen
  .filter((file) => !onRack.includes(file))
  .toSorted((a, b) => Number(SLOW.test(b)) - Number(SLOW.test(a)));

function turnOf(file: string): number {
  const name = file.slice('test/rack/'.length, -'.test.ts'.length);
  return RACK_FIRST.includes(name) ? -1 : RACK_LAST.indexOf(name) + 1;
}

// The rack mostly waits, and the other files fill its gaps: they run at a low priority, one more than there are cores.
const besideRack: Stage[] = [files('tests without boards', offRack, { lanes: 3, niceness: 10 })];
if (prefixes.length === 0) besideRack.push(command('checks', 'nice', 'npm', 'run', '--silent', 'check'));
const rack: Stage[] =
  wantsRack && onRack.length > 0
    ? [
        command('a rack of five boards', 'node', 'src/main.ts', 'up'),
        files('tests on the rack', onRack, { lanes: 1, niceness: 0 }),
      ]
    : [];
const all = inTurn(
  sideBySide(
    command('clients and servers of other makers', 'node', 'test/debian-programs.ts'),
    command('the test files are compiled', 'node', 'test/runner/compile-ahead.ts', ...chosen),
  ),
  sideBySide(inTurn(...besideRack), inTurn(...rack)),
  starvedFiles,
);

const tally: Tally = { passed: 0, failed: 0, skipped: [], broken: [], starved: [], seconds: new Map() };
await all(tally);
if (!wantsRack && onRack.length > 0)
  tally.skipped.push(`the rack's tests (${isRoot ? '--no-rack' : 'they need root'})`);
if (prefixes.length === 0)
  tally.skipped.push(...BY_NAME.map((file) => `${file}: a long proof; its first lines say how to run it`));
const slowest = [...tally.seconds].toSorted(([, a], [, b]) => b - a).slice(0, 20);
list(
  'slowest',
  slowest.map(([file, seconds]) => `${String(Math.round(seconds)).padStart(4)} s  ${file}`),
);
list('skipped', tally.skipped);
list('failed at a low priority, and ran again alone', tally.starved);
list('failed', tally.broken);
process.stdout.write(`\n${tally.passed} passed, ${tally.failed} failed, ${tally.skipped.length} skipped\n`);
process.exitCode = tally.failed === 0 ? 0 : 1;

function list(title: string, lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`\n${title}:\n${lines.join('\n')}\n`);
}
