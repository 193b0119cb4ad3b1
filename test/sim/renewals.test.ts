import t from 'tap';
import type { Plan } from './store/plan.ts';
import { simulate } from './store/simulation.ts';

t.setTimeout(300_000);

/** Three members that renew four Leases about once a second each, and to which nothing else happens. */
const AT_REST: Partial<Plan> = {
  voters: 3,
  clients: 0,
  renewers: 4,
  renewMsMax: 2000,
  oldOneIn: Infinity,
  faults: ['heal'],
  cutAfterPromiseOneIn: Infinity,
  cutAfterAnswerOneIn: Infinity,
  downMsMax: 200,
  sizes: { segmentBytes: 1 << 20, checkpointLogBytes: 4 << 20, keptBytes: 1 << 20, trimBytes: 2 << 20 },
  network: { lossOneIn: Infinity, repeatOneIn: Infinity, delayMsMax: 0 }, // in order, as over TCP
  disk: { latencyMsMax: 8, stallOneIn: Infinity, lieOneIn: Infinity },
};
const run = async (seed: number, seconds: number, plan: Partial<Plan>): ReturnType<typeof simulate> =>
  simulate({ seed, seconds, hasRenewals: true, plan: { ...AT_REST, ...plan } });

void t.test('at rest a member flushes less than once in ten seconds', async (t) => {
  const [begin, whole] = [await run(1, 5, {}), await run(1, 65, {})];
  t.ok(whole.renewals - begin.renewals > 200);
  t.ok(
    (whole.flushes - begin.flushes) / 3 < 6,
    `${whole.flushes - begin.flushes} flushes of three members in a minute`,
  );
});

void t.test('beside a member of an older release every renewal is flushed, and outlives a power cut', async (t) => {
  const faults = ['heal', 'cutAllPower'] as const;
  const { renewals, lost, crashes } = await run(2, 12, {
    faults,
    faultMsMax: 4000,
    renewMsMax: 300,
    oldOneIn: 2,
    upgradeAtMs: Infinity,
  });
  t.ok(renewals > 20 && crashes > 0);
  t.equal(lost, 0);
});

void t.test('a power cut of all members loses renewals, and no revision goes back or names two writes', async (t) => {
  const { lost } = await run(3, 10, {
    faults: ['cutAllPower'],
    faultMsMax: 6000,
    renewMsMax: 300,
    clients: 1,
    thinkMsMax: 5000,
  });
  t.ok(lost > 0, `${lost} lost`);
});

void t.test('a member that outlives the others with renewals that they lose starts again', async (t) => {
  const { misled } = await run(4, 10, { faults: ['outliveOthers'], faultMsMax: 6000, renewMsMax: 300 });
  t.ok(misled > 0);
});
