import t from 'tap';
import type { ProbeResult } from '../../src/wire/tcp-probe.ts';
import { PeerWatch } from '../../src/network/peer-watch.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeClock, settle } from '../fake/clock.ts';

/** A board that is looked at, and how many milliseconds it took until it counted as dead or alive. */
function watch(result: ProbeResult): {
  answers: (result: ProbeResult) => void;
  pass: (ms: number) => Promise<void>;
  isAlive: () => boolean;
  stop: () => Promise<void>;
} {
  let now = result;
  const clock = createFakeClock();
  const peers = new PeerWatch({ clock, log: silentLog, probe: async () => now });
  const stop = new AbortController();
  peers.follow(new Map([['w1', '10.0.0.21']]), 'test');
  const running = peers.run(stop.signal);
  return {
    answers: (next) => void (now = next),
    pass: async (ms) => {
      for (let passed = 0; passed < ms; passed += 50) {
        await settle();
        await clock.advance(50);
      }
      await settle();
    },
    isAlive: () => peers.isAlive('w1'),
    stop: async () => {
      stop.abort();
      await running;
    },
  };
}

void t.test('a board whose plug is pulled is dead within a second, and alive once it answers', async (t) => {
  const board = watch('answers');
  await board.pass(600);
  board.answers('silent');
  await board.pass(700);
  t.equal(board.isAlive(), false);
  board.answers('answers');
  await board.pass(600);
  t.equal(board.isAlive(), true);
  await board.stop();
});

void t.test(
  'a board whose agent starts again keeps its addresses for 20 s, one without such an agent has none',
  async (t) => {
    const board = watch('answers');
    await board.pass(600);
    board.answers('refuses');
    await board.pass(15_000);
    t.equal(board.isAlive(), true);
    await board.pass(6000);
    t.equal(board.isAlive(), false);
    await board.stop();

    const old = watch('refuses');
    await old.pass(100);
    t.equal(old.isAlive(), false);
    await old.stop();
  },
);

void t.test('a look that could not be sent says nothing of the board', async (t) => {
  const board = watch('unasked');
  await board.pass(3000);
  t.equal(board.isAlive(), true);
  await board.stop();
});

void t.test('a board that was back in a moment gets more time before it counts as dead again', async (t) => {
  const board = watch('answers');
  const hiccup = async (ms: number): Promise<boolean> => {
    board.answers('silent');
    await board.pass(ms);
    const isAlive = board.isAlive();
    board.answers('answers');
    await board.pass(600);
    return isAlive;
  };
  await board.pass(600);
  t.same([await hiccup(900), await hiccup(900), await hiccup(1800), await hiccup(1800)], [false, true, false, true]);
  await board.pass(60_000);
  t.equal(await hiccup(900), false, 'a calm minute later it is quick again');
  await board.stop();
});
