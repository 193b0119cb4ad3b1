import t from 'tap';
import { type Environment, systemEnvironment } from '../../src/host/environment.ts';
import { createLog } from '../../src/process/log.ts';
import type { Message } from '../../src/raft/message.ts';
import { createMessage } from '../../src/raft/message.ts';
import { LogStorage } from '../../src/store/log-storage.ts';
import { RaftLoop } from '../../src/store/raft-loop.ts';
import { Ticker } from '../../src/store/ticker.ts';

const CONF_STATE = { voters: [1, 2], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

/** No time passes but when the test says so: on a busy machine a heartbeat, or what waits a moment, would come in between. */
function stoppedClock() {
  let nowMs = 0;
  let tick = (): void => undefined;
  const every = (_ms: number, run: () => void): (() => void) => {
    tick = run;
    return () => undefined;
  };
  /** Lets time pass and then one tick come. */
  const tickAfter = (ms: number): void => {
    nowMs += ms;
    tick();
  };
  const waiting = new Set<() => void>();
  const after = (_ms: number, run: () => void): (() => void) => {
    waiting.add(run);
    return () => waiting.delete(run);
  };
  const pass = (): void => {
    const due = Array.from(waiting);
    waiting.clear();
    for (const run of due) run();
  };
  const environment: Environment = { ...systemEnvironment, monotonicMs: () => nowMs, every, after };
  return { environment, pass, tickAfter };
}

/** The first of two voters, elected; what it sends to the second is noted, what it writes is durable at once unless its disk is stalled. */
async function lead(t: { teardown(run: () => void): void }) {
  const sent: Message[] = [];
  const { environment, pass, tickAfter } = stoppedClock();
  const disk = { isStalled: false };
  const storage = new LogStorage(() => ({ index: 1, term: 1, confState: CONF_STATE, data: new Uint8Array(0) }));
  storage.restore({ term: 1, vote: 0, commit: 1 }, { index: 1, term: 1, confState: CONF_STATE }, []);
  const loop: RaftLoop = new RaftLoop(
    { id: 1, storage, applied: 1, environment, log: createLog('test') },
    {
      append: (work) => {
        if (disk.isStalled) return;
        storage.append(work.entries);
        loop.respond(work);
      },
      apply: () => undefined,
      send: (messages) => void sent.push(...messages),
      onRead: () => undefined,
      onSoftState: () => undefined,
      onTick: () => undefined,
    },
  );
  t.teardown(() => loop.stop());
  const turn = async (): Promise<void> => {
    for (let i = 0; i < 3; i += 1) await new Promise((resolve) => setImmediate(resolve));
  };
  const answer = async (type: Message['type'], fields: Partial<Message> = {}): Promise<void> => {
    loop.receive(createMessage({ type, from: 2, to: 1, term: 2, ...fields }));
    await turn();
  };
  loop.start();
  loop.raw.campaign();
  loop.schedule();
  await turn();
  await answer('MsgPreVoteResp');
  await answer('MsgVoteResp');
  await answer('MsgAppResp', { index: 2 });
  pass();
  await turn();
  sent.length = 0;
  return { loop, sent, turn, answer, pass, disk, tickAfter };
}

const data = (text: string): Buffer => Buffer.from(text);

void t.test('RaftLoop proposes all of one turn together: one message to a follower', async (t) => {
  const { loop, sent, turn } = await lead(t);
  const refused: string[] = [];
  for (const text of ['a', 'b', 'c']) loop.propose(data(text), () => refused.push(text));
  await turn();
  t.same(
    sent.map(({ type, entries }) => [type, entries.map((entry) => Buffer.from(entry.data).toString())]),
    [['MsgApp', ['a', 'b', 'c']]],
  );
  t.same(refused, []);
});

void t.test('RaftLoop bounds what goes together, and loses nothing of it', async (t) => {
  const { loop, sent, turn } = await lead(t);
  const sizes = [700_000, 700_000, 10, 1_500_000, 10];
  for (const bytes of sizes) loop.propose(Buffer.alloc(bytes), () => t.fail('refused'));
  await turn();
  t.same(
    sent.map(({ entries }) => entries.map((entry) => entry.data.length)),
    [[700_000], [700_000, 10], [1_500_000], [10]],
  );
});

void t.test('RaftLoop tells of each proposal that Raft refuses', async (t) => {
  const { loop, turn } = await lead(t);
  loop.raw.transferLeader(2);
  const refused: string[] = [];
  for (const text of ['a', 'b']) loop.propose(data(text), () => refused.push(text));
  await turn();
  t.same(refused, ['a', 'b']);
});

void t.test('RaftLoop tells of a commit with the next append, else a moment later', async (t) => {
  const { loop, sent, turn, answer, pass } = await lead(t);
  loop.propose(data('a'), () => undefined);
  await turn();
  await answer('MsgAppResp', { index: 3 });
  loop.propose(data('b'), () => undefined);
  await turn();
  t.same(
    sent.map(({ type, entries, commit }) => [type, entries.length, commit]),
    [
      ['MsgApp', 1, 2],
      ['MsgApp', 1, 3],
    ],
  );
  await answer('MsgAppResp', { index: 4 });
  t.equal(sent.length, 2, 'not at once');
  pass();
  await turn();
  t.same(
    sent.slice(2).map(({ type, entries, commit }) => [type, entries.length, commit]),
    [['MsgApp', 0, 4]],
  );
});

void t.test('RaftLoop hands leadership on when its disk finishes nothing', async (t) => {
  const { loop, sent, turn, answer, disk, tickAfter } = await lead(t);
  disk.isStalled = true;
  loop.propose(data('a'), () => undefined);
  await turn();
  await answer('MsgAppResp', { index: 3 });
  tickAfter(4900);
  await turn();
  const isAsked = (): boolean => sent.some(({ type, to }) => type === 'MsgTimeoutNow' && to === 2);
  t.notOk(isAsked(), 'cards stall for seconds');
  tickAfter(200);
  await turn();
  t.ok(isAsked());
});

void t.test('RaftLoop does not take its own standstill for a slow network', async (t) => {
  const { loop, sent, turn, answer, tickAfter } = await lead(t);
  const usual = loop.timeouts.electionTicks;
  while (!sent.some(({ type }) => type === 'MsgHeartbeat')) {
    tickAfter(50);
    await turn();
  }
  tickAfter(1000);
  await answer('MsgHeartbeatResp');
  t.equal(loop.timeouts.electionTicks, usual);
});

/** A ticker on a clock that the test moves by milliseconds. */
function tickerOf(role: 'leader' | 'other') {
  const seen = { wakes: 0, ticks: 0 };
  let nowMs = 0;
  let timer = { periodMs: 0, dueMs: Infinity, run: (): void => undefined };
  const every = (periodMs: number, run: () => void): (() => void) => {
    timer = { periodMs, dueMs: nowMs + periodMs, run };
    return () => (timer.dueMs = Infinity);
  };
  const tick = (count: number): void => void Object.assign(seen, { wakes: seen.wakes + 1, ticks: seen.ticks + count });
  const ticker = new Ticker({ ...systemEnvironment, monotonicMs: () => nowMs, every }, { role: () => role, tick });
  /** Gives the wake-ups and ticks of that time. */
  const pass = (ms: number, { hears = false, stepMs = 1 } = {}) => {
    Object.assign(seen, { wakes: 0, ticks: 0 });
    for (let passed = stepMs; passed <= ms; passed += stepMs) {
      nowMs += stepMs;
      if (nowMs >= timer.dueMs) {
        timer.dueMs = nowMs + timer.periodMs;
        timer.run();
      }
      if (hears && passed % 200 === 0) ticker.heard();
    }
    return { ...seen };
  };
  ticker.start();
  pass(1000, { hears: true });
  return pass;
}

void t.test('a leader that is answered wakes once for each heartbeat, and loses no tick', async (t) => {
  const pass = tickerOf('leader');
  t.same(pass(10_000, { hears: true }), { wakes: 50, ticks: 200 });
  pass(1000);
  t.same(pass(1000), { wakes: 20, ticks: 20 });
});

void t.test('a follower wakes seldom, and has counted the silence when an election is due', async (t) => {
  for (let heartbeats = 1; heartbeats <= 5; heartbeats += 1) {
    const pass = tickerOf('other');
    t.ok(pass(200 * heartbeats, { hears: true }).wakes <= heartbeats);
    const { ticks } = pass(1000);
    t.ok(ticks >= 18 && ticks <= 20, `${ticks} ticks in a second of silence`);
  }
});

void t.test('a follower that stood still does not make up for enough ticks to campaign', async (t) => {
  const pass = tickerOf('other');
  t.ok(pass(10_000, { stepMs: 5000 }).ticks < 10);
});
