import t from 'tap';
import type { Environment } from '../../src/host/environment.ts';
import { createLog } from '../../src/process/log.ts';
import { createMessage, type Message } from '../../src/raft/message.ts';
import { campaignTurnMs } from '../../src/store/campaign-turn.ts';
import { LogStorage } from '../../src/store/log-storage.ts';
import { RaftLoop } from '../../src/store/raft-loop.ts';

void t.test('campaignTurnMs() gives every member another time, with an election between', (t) => {
  const of = (own: number, electionMs: number): number => campaignTurnMs(own, [5, 9, 2], 5, electionMs);
  t.same([of(2, 0), of(9, 0)], [20, 120], 'the lost one has no turn');
  t.same([of(2, 180), of(9, 180)], [20, 200], 'a slow disk has its time');
  t.same([of(2, 9_000), of(9, 9_000)], [20, 270], 'but not for ever: then each campaigns by its time-out');
  t.end();
});

/** Events in the order of their times: the clock of all members. */
class Timeline {
  nowMs = 0;
  #events: { readonly atMs: number; readonly run: () => void }[] = [];

  after(ms: number, run: () => void): () => void {
    const event = { atMs: this.nowMs + ms, run };
    const index = this.#events.findLastIndex(({ atMs }) => atMs <= event.atMs);
    this.#events.splice(index + 1, 0, event);
    return () => void (this.#events = this.#events.filter((one) => one !== event));
  }

  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (let next = this.#events[0]; next !== undefined && next.atMs <= endMs; next = this.#events[0]) {
      this.#events.shift();
      this.nowMs = next.atMs;
      next.run();
    }
    this.nowMs = endMs;
  }
}

const VOTERS = [1, 2, 3];
const CONF_STATE = { voters: VOTERS, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const LINK_MS = 1;
const LEADER = 3;

/** Members 1 and 2, followers of 3 at term 2, whose disks take `flushMs`. */
function survivors(flushMs: number): { timeline: Timeline; loops: Map<number, RaftLoop> } {
  const timeline = new Timeline();
  const environment: Environment = {
    monotonicMs: () => timeline.nowMs,
    after: (ms, run) => timeline.after(ms, run),
    every: () => () => undefined, // nobody campaigns by time-out
    soon: (run) => void timeline.after(0, run),
    randomBelow: () => 0,
    randomBytes: (length) => Buffer.alloc(length),
  };
  const loops = new Map<number, RaftLoop>();
  const deliver = (message: Message): void =>
    void timeline.after(LINK_MS, () => loops.get(message.to)?.receive(message));
  for (const id of VOTERS.filter((one) => one !== LEADER)) {
    const storage = new LogStorage(() => ({ index: 1, term: 1, confState: CONF_STATE, data: new Uint8Array(0) }));
    storage.restore({ term: 2, vote: LEADER, commit: 1 }, { index: 1, term: 1, confState: CONF_STATE }, []);
    const loop: RaftLoop = new RaftLoop(
      { id, storage, applied: 1, environment, log: createLog('test') },
      {
        append: (work) =>
          void timeline.after(flushMs, () => {
            storage.append(work.entries);
            loop.respond(work);
          }),
        apply: () => undefined,
        send: (messages) => messages.forEach(deliver),
        onRead: () => undefined,
        onSoftState: () => undefined,
        onTick: () => undefined,
      },
    );
    loops.set(id, loop);
    loop.start();
    deliver(createMessage({ type: 'MsgHeartbeat', from: LEADER, to: id, term: 2, commit: 1 }));
  }
  timeline.pass(10);
  return { timeline, loops };
}

void t.test(
  'when the leader dies, the others elect one in one term, whoever notices first and however slow disks are',
  (t) => {
    for (const flushMs of [0, 5, 40])
      for (let skewMs = -40; skewMs <= 40; skewMs += 5) {
        const { timeline, loops } = survivors(flushMs);
        for (const loop of loops.values()) t.equal(loop.raw.softState().lead, LEADER);
        timeline.after(Math.max(0, skewMs), () => loops.get(1)?.leaderLost());
        timeline.after(Math.max(0, -skewMs), () => loops.get(2)?.leaderLost());
        timeline.pass(300);
        const seen = [...loops.values()].map(({ term, raw }) => [term, raw.softState().lead]);
        t.same(
          seen,
          [
            [3, seen[0]?.[1]],
            [3, seen[0]?.[1]],
          ],
          `${flushMs} ms to flush, ${skewMs} ms apart: no split vote`,
        );
        t.ok(VOTERS.includes(seen[0]?.[1] ?? 0) && seen[0]?.[1] !== LEADER);
      }
    t.end();
  },
);
