import t from 'tap';
import { zoneOffset } from '../../src/api/time-zone.ts';

const hours = (zone: string, day: string): number => zoneOffset(zone)(Date.parse(day)) / 3_600_000;

void t.test('zoneOffset() follows summer time, by name and for the board itself', async (t) => {
  process.env['TZ'] = 'America/St_Johns';
  for (const zone of ['America/St_Johns', 'Local'])
    t.same([hours(zone, '2026-01-15'), hours(zone, '2026-07-15')], [-3.5, -2.5], zone);
  t.equal(hours('Asia/Kathmandu', '2026-01-15'), 5.75);
  t.equal(hours('Europe/London', '2026-01-15'), 0);
  t.equal(hours('UTC', '2026-07-15'), 0);
  t.throws(() => zoneOffset('Europe/Atlantis'), RangeError);
});
