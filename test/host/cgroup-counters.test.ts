import t from 'tap';
import { readCgroupCounters } from '../../src/host/cgroup-counters.ts';

const dev = { block: { '179:0': { uevent: 'MAJOR=179\nDEVNAME=mmcblk0\n' } } };
const WANTED = {
  cacheBytes: 8192,
  oomKills: 1,
  periods: 30,
  throttledPeriods: 4,
  throttledSeconds: 1.5,
  disks: [{ device: '/dev/mmcblk0', reads: 3, writes: 5, readBytes: 512, writtenBytes: 4096 }],
};

void t.test('cgroup v2', async (t) => {
  const app = {
    'memory.stat': 'anon 1\nfile_mapped 2\nfile 8192\n',
    'memory.events': 'oom 2\noom_kill 1\n',
    'cpu.stat': 'usage_usec 9\nnr_periods 30\nnr_throttled 4\nthrottled_usec 1500000\n',
    'io.stat': '179:0 rbytes=512 wbytes=4096 rios=3 wios=5 dbytes=0 dios=0\n',
  };
  const sys = t.testdir({ dev, fs: { cgroup: { app } } });
  t.strictSame(await readCgroupCounters({ sys, version: 2 }, '/app'), WANTED);
  t.match(await readCgroupCounters({ sys, version: 2 }, '/gone'), { cacheBytes: undefined, disks: { length: 0 } });
});

void t.test('cgroup v1', async (t) => {
  const cgroup = {
    memory: {
      app: { 'memory.stat': 'cache 1\ntotal_cache 8192\n', 'memory.oom_control': 'oom_kill_disable 0\noom_kill 1\n' },
    },
    cpu: { app: { 'cpu.stat': 'nr_periods 30\nnr_throttled 4\nthrottled_time 1500000000\n' } },
    blkio: {
      app: {
        'blkio.throttle.io_serviced_recursive': '179:0 Read 3\n179:0 Write 5\nTotal 8\n',
        'blkio.throttle.io_service_bytes_recursive': '179:0 Read 512\n179:0 Write 4096\nTotal 4608\n',
      },
    },
  };
  t.strictSame(await readCgroupCounters({ sys: t.testdir({ dev, fs: { cgroup } }), version: 1 }, '/app'), WANTED);
});
