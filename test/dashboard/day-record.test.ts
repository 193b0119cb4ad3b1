import t from 'tap';
import type { CoreEvent } from '../../src/api/objects.ts';
import { DayRecord, STEP_MS } from '../../src/dashboard/history/day-record.ts';
import { eventMark } from '../../src/dashboard/history/marks.ts';
import { HEAT, SHARES } from '../../src/dashboard/messages.ts';

const NOW_MS = Date.UTC(2026, 4, 1);
const DAY_MS = 86_400_000;

void t.test('a step keeps its highest value, and yesterday does not show through a gap', (t) => {
  const record = new DayRecord();
  record.put('w1', NOW_MS - DAY_MS - STEP_MS, { [HEAT]: 99 });
  record.put('w1', NOW_MS - DAY_MS, { [HEAT]: 98 });
  for (const heat of [50, 70, 60]) record.put('w1', NOW_MS, { [HEAT]: heat });
  record.put('w1', NOW_MS, { [SHARES.load]: 0.25 });
  const { timesMs, boards } = record.day(NOW_MS);
  t.same([timesMs.length, timesMs.at(-1)], [288, NOW_MS]);
  t.same(boards['w1']?.heat.slice(-2), [null, 70]);
  t.same([boards['w1']?.load.at(-1), boards['w1']?.memory.at(-1)], [25, null]);
  t.end();
});

void t.test('a pod that restarts all day pushes no plug out; marks come once and end after a day', (t) => {
  const record = new DayRecord();
  const plug = { atMs: NOW_MS - 1000, kind: 'lost', board: 'w1', text: 'w1 fell silent' } as const;
  for (const mark of [plug, plug, { ...plug, atMs: NOW_MS - DAY_MS }]) record.mark(mark);
  const started = { reason: 'Started', involvedObject: { namespace: 'home', name: 'a' }, source: { host: 'w2' } };
  for (let count = 1; count <= 500; count += 1) {
    const mark = eventMark({ ...started, count, lastTimestamp: new Date(NOW_MS + count).toISOString() } as CoreEvent);
    if (mark === undefined) t.equal(count, 1, 'the first start is no restart');
    else record.mark(mark);
  }
  const { marks } = record.day(NOW_MS);
  t.same([marks.length, marks[0]?.text, marks.at(-1)], [101, 'home/a started again', plug]);
  t.end();
});
