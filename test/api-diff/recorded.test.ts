import { readFileSync } from 'node:fs';
import t from 'tap';
import { startTestCluster } from '../apiserver/test-cluster.ts';
import { allCases } from './cases.ts';
import { isTaken, roundTripFault } from './judge.ts';
import { RECORDED, summaryOf } from './recorded.ts';
import { Sender } from './sender.ts';

const LONG = { timeout: 300_000 };
t.setTimeout(LONG.timeout);

void t.test(
  'generated objects get the verdicts that kube-apiserver gave, and pass through protobuf',
  LONG,
  async (t) => {
    const recorded = JSON.parse(readFileSync(RECORDED, 'utf8')) as Record<string, string>;
    const cases = [...allCases()].filter(({ id }) => id in recorded);
    t.equal(cases.length, Object.keys(recorded).length, 'the generator still makes every recorded case');
    const cluster = await startTestCluster();
    const sender = new Sender(cluster);
    t.teardown(async () => {
      await sender.close();
      await cluster.close();
    });
    await sender.prepare();

    const faults: string[] = [];
    for (const one of cases.toSorted((a, b) => Number(a.verb === 'update') - Number(b.verb === 'update'))) {
      const verdict = await sender.send(one);
      const summary = summaryOf(one, verdict);
      if (summary !== recorded[one.id]) faults.push(`${one.id}: ${summary}, upstream ${recorded[one.id]}`);
      const changed = isTaken(verdict) ? roundTripFault(one.kind, verdict) : '';
      if (changed !== '') faults.push(`${one.id}: protobuf changes ${changed}`);
    }
    t.same(faults, [], 'npm run api-diff -- --only ID tells more of each');
  },
);
