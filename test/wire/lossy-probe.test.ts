import t from 'tap';
import { probeOverLoss } from '../../src/wire/lossy-probe.ts';
import type { ProbeResult } from '../../src/wire/tcp-probe.ts';

/** Gives the result, and how many knocks it took. The first knock ends only after all others, unless it has an answer. */
async function probeWith(...results: ProbeResult[]): Promise<[ProbeResult, number]> {
  const first = Promise.withResolvers<ProbeResult>();
  let knocks = 0;
  const result = await probeOverLoss('192.0.2.1', 1, 4, async () => {
    const own = results[knocks] ?? 'silent';
    knocks += 1;
    if (knocks === results.length) setImmediate(() => first.resolve('silent'));
    return knocks === 1 && own === 'silent' ? first.promise : own;
  });
  return [result, knocks];
}

void t.test('a host is silent only when three knocks are lost', async (t) => {
  t.same(await probeWith('answers'), ['answers', 1]);
  t.same(await probeWith('silent', 'refuses'), ['refuses', 2]);
  t.same(await probeWith('silent', 'silent', 'answers'), ['answers', 3]);
  t.same(await probeWith('silent', 'unasked', 'silent'), ['silent', 3]);
});
