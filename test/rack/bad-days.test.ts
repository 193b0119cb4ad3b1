import t from 'tap';
import { DAYS } from '../bad-days/days.ts';
import { tearDown } from '../bad-days/household.ts';
import { lineOf, openStage, playDay } from '../bad-days/play.ts';
import { openRack } from './harness.ts';

/** Three short days of `npm run bad-days`, judged by what happens to pods. Their seconds depend on this machine, and are only shown. */
const NAMES = ['cable', 'dark-control', 'hung-runtime'];
const { signal } = new AbortController();
/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 590_000 };
t.setTimeout(3 * LONG.timeout);
const rack = await openRack('cluster', signal);
const stage = await openStage(rack, true, signal);

t.teardown(async () => {
  stage.visitors.stop();
  await rack.restore();
  await tearDown(rack);
});

// The power cut comes last: it fails the Job, which would have to be made anew.
for (const day of DAYS.filter(({ name }) => NAMES.includes(name)).toSorted(
  (a, b) => b.untouched.length - a.untouched.length,
))
  void t.test(day.story, { ...LONG, skip: !day.fits(stage) }, async (t) => {
    const outcome = await playDay(stage, day, signal);
    t.comment(lineOf(day, outcome));
    t.same(outcome.faults, []);
  });
