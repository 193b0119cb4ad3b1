import t from 'tap';
import { createQuietProbe } from '../../src/wire/quiet-probe.ts';
import type { ProbeResult } from '../../src/wire/tcp-probe.ts';
import { createFakeClock } from '../fake/clock.ts';

const PORT = 10_253;

/** A host that is asked twice a second. */
function askedHost(closed: ProbeResult) {
  const clock = createFakeClock();
  const host = { open: 'answers' as ProbeResult, closed, wakes: 0 };
  const probe = createQuietProbe(clock, async (_address, port) => {
    if (port !== PORT) return host.closed;
    host.wakes += 1;
    return host.open;
  });
  const ask = async (count: number): Promise<ProbeResult[]> => {
    const results: ProbeResult[] = [];
    for (let i = 0; i < count; i += 1) {
      results.push(await probe('192.0.2.1', PORT, 200));
      await clock.advance(500);
    }
    return results;
  };
  return { host, ask };
}

void t.test('a host that lives is woken by one knock in ten, and its plug is noticed at the next', async (t) => {
  const { host, ask } = askedHost('refuses');
  t.same(new Set(await ask(35)), new Set(['answers']));
  t.equal(host.wakes, 4);
  Object.assign(host, { open: 'silent', closed: 'silent' });
  t.same(await ask(2), ['silent', 'silent']);
  // It has booted, and its program does not run yet.
  Object.assign(host, { open: 'refuses', closed: 'refuses' });
  t.same(await ask(2), ['refuses', 'refuses']);
});

void t.test('a program that has ended is noticed within 5 s', async (t) => {
  const { host, ask } = askedHost('refuses');
  await ask(1);
  host.open = 'refuses';
  t.equal((await ask(10)).at(-1), 'refuses');
});

void t.test('a firewall that drops packets to closed ports makes no host look silent', async (t) => {
  const { host, ask } = askedHost('silent');
  t.same(new Set(await ask(20)), new Set(['answers']));
  t.equal(host.wakes, 20);
});
