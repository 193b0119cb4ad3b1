import t from 'tap';
import { scaledNodeOptions, storeQuotaBytes } from '../../src/board/memory-limits.ts';

const MIB = 1024 * 1024;
const OPTIONS = '--max-semi-space-size=4 --max-old-space-size=400';

void t.test('heap and quota follow the memory that Linux reports on boards of 1, 2, 8 and 16 GB', (t) => {
  const limits = [906, 1845, 7810, 16_200].map((mib) => [
    scaledNodeOptions(OPTIONS, mib * MIB),
    Math.round(storeQuotaBytes(mib * MIB) / MIB),
  ]);
  t.same(limits, [
    [OPTIONS, 113],
    ['--max-semi-space-size=4 --max-old-space-size=720', 231],
    ['--max-semi-space-size=4 --max-old-space-size=3050', 976],
    ['--max-semi-space-size=4 --max-old-space-size=4096', 2025],
  ]);
  t.end();
});
