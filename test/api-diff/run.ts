/** Sends generated objects to our API server and to kube-apiserver, and prints where they disagree: see README.md. */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startTestCluster } from '../apiserver/test-cluster.ts';
import { allCases, drawCases } from './cases.ts';
import { isTaken, judge, SORTS, type Finding } from './judge.ts';
import { RECORDED, summaryOf } from './recorded.ts';
import { Sender } from './sender.ts';
import { Upstream } from './upstream.ts';
import { isKnownDifference } from './known-differences.ts';

const { values: options } = parseArgs({
  options: {
    count: { type: 'string', default: '5000' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    cache: { type: 'string', default: join(tmpdir(), 'bramble-api-diff.cache') },
    record: { type: 'boolean', default: false },
  },
});
const only = new RegExp(options.only);
const wanted = [...allCases()].filter((one) => only.test(one.id) && !isKnownDifference(one));
const drawn = drawCases(wanted, options.count === 'all' ? wanted.length : Number(options.count), options.seed);
// Updates last: an object that is stored for them takes long to go.
const cases = drawn.toSorted((a, b) => Number(a.verb === 'update') - Number(b.verb === 'update'));

const upstream = new Upstream(options.cache);
const cluster = await startTestCluster();
const sender = new Sender(cluster);
const findings: Finding[] = [];
const recorded: Record<string, string> = {};
let takenCount = 0;
try {
  await sender.prepare();
  for (const one of cases) {
    const [ours, theirs] = await Promise.all([sender.send(one), upstream.verdictOn(one)]);
    if (isTaken(theirs)) takenCount += 1;
    if (options.record && theirs.code !== 0) recorded[one.id] = summaryOf(one, theirs);
    const finding = judge(one.kind, ours, theirs);
    if (finding === undefined) continue;
    findings.push(finding);
    process.stdout.write(`${finding.sort} | ${one.id} | ${finding.detail.replaceAll('\n', ' ')}\n`);
  }
} finally {
  await upstream.close();
  await sender.close();
  await cluster.close();
}
if (options.record) writeFileSync(RECORDED, `${JSON.stringify(recorded, null, 2)}\n`);
const counts = SORTS.map((sort) => findings.filter((one) => one.sort === sort).length);
const told = SORTS.map((sort, i) => `${sort} ${counts[i]}`).join(', ');
process.stdout.write(`${cases.length} of ${wanted.length} cases, ${takenCount} taken by upstream: ${told}\n`);
process.exitCode = counts.slice(0, 5).some((count) => count > 0) ? 1 : 0;
