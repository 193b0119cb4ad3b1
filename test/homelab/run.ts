/**
 * `npm run homelab`: installs what people host at home on the rack, one after the other, and asks each to do its job.
 *
 *   npm run homelab                     all of them, a line an app and the sum
 *   npm run homelab -- pi-hole redis    these
 *   npm run homelab -- --plugs          each also after the workers' plugs were pulled, and the leader's
 *   npm run homelab -- --together       all that run their own program at once, as a home has them; with --plugs every board's is pulled
 *   npm run homelab -- --keep           nothing is deleted again
 */
import { join } from 'node:path';
import { exec, execAny } from '../../src/host/exec.ts';
import { openRack } from '../rack/harness.ts';
import { APPS as PLAYED } from './apps.ts';
import { Home } from './home.ts';
import { installImages } from './install-images.ts';
import { PROGRAMS, REAL_APPS } from './real-apps.ts';
import { REAL_OPERATORS } from './real-operators.ts';
import { REAL_SERVICES } from './real-services.ts';
import { type Outcome, tryApps } from './try-app.ts';

const REAL = [...REAL_APPS, ...REAL_OPERATORS, ...REAL_SERVICES];
const APPS = [...REAL, ...PLAYED.filter(({ name }) => !REAL.some((real) => real.name === name))];
const words = process.argv.slice(2);
const options = {
  pullsPlugs: words.includes('--plugs'),
  keeps: words.includes('--keep'),
  isTogether: words.includes('--together'),
};
const names = words.filter((word) => !word.startsWith('--'));
const unknown = names.filter((name) => !APPS.some((app) => app.name === name));
if (unknown.length > 0)
  throw new Error(`no such app: ${unknown.join(', ')}. There are ${APPS.map(({ name }) => name).join(' ')}`);
const wanted = APPS.filter(({ name }) =>
  names.length === 0 ? !options.isTogether || runsOwnProgram(name) : names.includes(name),
);

const controller = new AbortController();
process.once('SIGINT', () => controller.abort());
const needed = wanted.flatMap((app) => app.programs ?? []);
if (needed.length > 0) await buildPrograms();

const rack = await openRack('cluster', controller.signal);
await installImages(rack, PROGRAMS, wanted);
const home = new Home(rack, controller.signal);

const outcomes = await tryApps(home, wanted, PROGRAMS, options, ({ app, result, why, tookMs }) => {
  const seconds = `${Math.round(tookMs / 1000)} s`;
  process.stdout.write(`${result.padEnd(4)} ${app.padEnd(26)} ${seconds.padStart(6)}  ${why}\n`);
});
for (const [kind, isReal] of [
  ['with their own program', true],
  ['played by a stand-in', false],
] as const) {
  const these = outcomes.filter(({ app }) => runsOwnProgram(app) === isReal);
  const count = (result: Outcome['result']): number => these.filter((outcome) => outcome.result === result).length;
  process.stdout.write(
    `${kind}: ${count('well')} of ${these.length} do their job, ${count('not')} do not, ${count('skip')} cannot run here\n`,
  );
}
process.exitCode = outcomes.some(({ result }) => result === 'not') ? 1 : 0;

function runsOwnProgram(name: string): boolean {
  return APPS.some((app) => app.name === name && (app.programs ?? app.packaged) !== undefined);
}

async function buildPrograms(): Promise<void> {
  const { code } = await execAny(['go', 'version']);
  if (code !== 0) {
    process.stdout.write('no Go here: apps whose own program is not there yet are skipped\n');
    return;
  }
  const { stdout } = await exec(['sh', join(import.meta.dirname, 'build.sh'), PROGRAMS, ...needed], {
    timeoutMs: 3_600_000,
  });
  process.stdout.write(stdout);
}
