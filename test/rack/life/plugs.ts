/** A plug is pulled at each step of an upgrade and of a removal, and the owner types the command again. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { until } from '../harness.ts';
import {
  BRAMBLE,
  bramble,
  homeOfData,
  newCards,
  rack,
  readData,
  RELEASE,
  say,
  type Scenes,
  untilHealthy,
  untilMembers,
  WAIT,
  WORKERS,
  writeData,
} from './stage.ts';

/** A running command. */
interface Run {
  readonly child: ChildProcess;
  /** Settles when it has printed this. */
  readonly says: (text: RegExp) => Promise<void>;
}

const CONTROL = ['c1', 'c2', 'c3'];
const TRIAL = '/var/lib/bramble/upgrade/trial';
const QUICK = ['--hold', '6', ...(WORKERS.length > 0 ? ['--without', WORKERS.join()] : [])];

export const PLUGS: Scenes = {
  async 'upgrade-plugs'() {
    const [sum, [old = '']] = [await writeData(), await releases()];
    const upgrade = ['upgrade', RELEASE, ...QUICK];
    const onTrial = async (): Promise<string> => firstWith(CONTROL, `[ -e ${TRIAL}/switched ]`);
    await pullDuring(upgrade, 'the release is unpacked', async () =>
      firstWith(['c1'], 'ls /opt/*.partial/release/dist'),
    );
    await pullDuring(upgrade, 'the store is saved', async ({ says }) => says(/c3 gets/).then(() => 'c1'));
    await pullDuring(upgrade, 'a trial begins', async () => firstWith(CONTROL, `[ -e ${TRIAL} ]`));
    await pullDuring(upgrade, 'the second board is on trial', async ({ says }) => says(/healthy for/).then(onTrial));
    assert.deepEqual(await releases(), [old, old, old]);
    await pullDuring(upgrade, 'a board is confirmed', async ({ says }) => {
      const board = await onTrial();
      await says(/healthy for/);
      return board;
    });
    await bramble(...upgrade);
    assert.equal((await releases()).includes(old), false);
    const back = ['upgrade', '--back', ...QUICK];
    await pullDuring(back, 'the way back is on trial, and the laptop is closed', async ({ child }) => {
      const board = await onTrial();
      child.kill('SIGKILL');
      return board;
    });
    await bramble(...back);
    assert.deepEqual([await releases(), await readData()], [[old, old, old], sum]);
  },
  async 'removal-plugs'() {
    const [board, sum] = [await homeOfData(), await writeData()];
    const other = board === 'w1' ? 'w2' : 'w1';
    for (const [name, step, victim] of [
      [board, /is up:/, board],
      [board, /drain w\d/, board],
      [board, /copy data/, other],
      [board, /fill data/, 'c1'],
      [board, /refuse its/, 'c2'],
      ['c3', /drain c3/, 'c1'],
      ['c3', /leave the store/, 'c2'],
    ] as const)
      await pullDuring(['board', 'remove', name, '--yes'], `after "${step.source}"`, async ({ child, says }) => {
        await says(step);
        // Otherwise it would get past the steps that follow.
        child.kill('SIGKILL');
        return victim;
      });
    for (const name of [board, 'c3']) await bramble('board', 'remove', name, '--yes');
    assert.deepEqual([await homeOfData(), await readData()], [other, sum]);
    await newCards([board, 'c3']);
    await untilMembers();
  },
};

/** Runs the command, pulls the plug of the board that `victim` names and puts it back. The command must end, and the board recover. */
async function pullDuring(argv: readonly string[], step: string, victim: (run: Run) => Promise<string>): Promise<void> {
  const [program = '', ...words] = [...BRAMBLE, ...argv];
  const child = spawn(program, words, { env: { ...process.env, KUBECONFIG: rack.paths.kubeconfig }, timeout: 900_000 });
  const ended = once(child, 'close');
  let text = '';
  const heard = new EventEmitter();
  for (const output of [child.stdout, child.stderr])
    output.on('data', (chunk) => heard.emit('text', (text += String(chunk))));
  const says = async (wanted: RegExp): Promise<void> => {
    while (!wanted.test(text)) await once(heard, 'text');
  };
  const board = await Promise.race([victim({ child, says }), ended.then(() => undefined)]);
  assert.ok(board !== undefined, `it ended before this step: ${step}\n${text}`);
  child.kill('SIGSTOP');
  await rack.pull(board);
  child.kill('SIGCONT');
  await rack.plug(board);
  await ended;
  say(`${step}: ${board} lost its power\n$ bramble ${argv.join(' ')}\n${text}`);
  assert.notEqual(child.signalCode, 'SIGTERM', 'the command hangs');
  await untilHealthy([board]);
}

/** The first of these boards on which the shell command succeeds. */
async function firstWith(boards: readonly string[], test: string): Promise<string> {
  const wait = ['timeout', '5', 'sh', '-c', `until ${test}; do sleep 0.1; done`];
  const look = async (board: string): Promise<string> => rack.exec(board, wait).then(() => board);
  return until(test, async () => Promise.any(boards.map(look)), { ...WAIT, everyMs: 0 });
}

async function releases(): Promise<string[]> {
  return Promise.all(CONTROL.map(async (board) => rack.exec(board, ['readlink', '/opt/bramble'])));
}
