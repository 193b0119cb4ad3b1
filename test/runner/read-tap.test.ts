import { spawnSync } from 'node:child_process';
import t from 'tap';
import { type Outcome, readTap } from './read-tap.ts';

/** Runs a file of real tap. */
function outcomeOf(body: string): Outcome {
  const argv = ['--input-type=module', '--eval', `import t from 'tap'; ${body}`];
  const env = { PATH: process.env['PATH'] };
  const { stdout, status } = spawnSync(process.execPath, argv, { cwd: import.meta.dirname, encoding: 'utf8', env });
  return readTap(stdout, status ?? 1);
}

void t.test('readTap() counts passes, and names what was skipped and commented', (t) => {
  const body = `t.test('a', async (t) => { t.ok(1); t.ok(2); t.comment('took 3 s'); }); t.test('b', { skip: 'no root' }, () => {});`;
  t.same(outcomeOf(body), { passed: 2, failed: 0, skipped: ['b # SKIP no root'], shown: ['# took 3 s'] });
  t.end();
});

void t.test('readTap() shows a failure with its details', (t) => {
  const { failed, shown } = outcomeOf(`t.test('a', async (t) => t.equal('found', 'wanted', 'the same'));`);
  t.equal(failed, 1);
  t.match(shown.join('\n'), /not ok 1 - the same[^]*-wanted\s+\+found/);
  t.end();
});

void t.test('readTap() takes a file that ends early for failed', (t) => {
  t.equal(outcomeOf(`t.ok(1); process.kill(process.pid, 'SIGKILL');`).failed, 1);
  t.equal(outcomeOf(`t.ok(1); process.reallyExit(0);`).failed, 1);
  t.equal(outcomeOf('').failed, 1, 'and one without a test');
  t.end();
});
