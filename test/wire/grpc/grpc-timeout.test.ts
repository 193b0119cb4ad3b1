import t from 'tap';
import { parseGrpcTimeoutMs } from '../../../src/wire/grpc/grpc-timeout.ts';

void t.test('parseGrpcTimeoutMs() reads every unit, and never more than a timer holds', (t) => {
  const cases: readonly [string | undefined, number | undefined][] = [
    ['250m', 250],
    ['3S', 3000],
    ['2M', 120_000],
    ['1H', 3_600_000],
    ['5000u', 5],
    // etcdctl --command-timeout=1000h: every call ended after a millisecond.
    ['1000H', 2 ** 31 - 1],
    ['99999999H', 2 ** 31 - 1],
    ['123456789m', undefined],
    ['5', undefined],
    [undefined, undefined],
  ];
  for (const [header, ms] of cases) t.equal(parseGrpcTimeoutMs(header), ms, header ?? 'absent');
  t.end();
});
