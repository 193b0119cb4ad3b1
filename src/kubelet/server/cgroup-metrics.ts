import type { CgroupCounters, DiskCounters } from '../../host/cgroup-counters.ts';
import type { KubeletView } from './kubelet-server.ts';
import type { MetricFamily } from './metric-text.ts';
import { containerLabels } from './usage-metrics.ts';
import type { Usage } from './usage-reader.ts';

type Row<T> = readonly [name: string, field: keyof T, help: string];

const OF_CONTAINER: readonly Row<Omit<CgroupCounters, 'disks'>>[] = [
  ['memory_cache', 'cacheBytes', 'Number of bytes of page cache memory.'],
  ['oom_events_total', 'oomKills', 'Count of out of memory events observed for the container'],
  ['cpu_cfs_periods_total', 'periods', 'Number of elapsed enforcement period intervals.'],
  ['cpu_cfs_throttled_periods_total', 'throttledPeriods', 'Number of throttled period intervals.'],
  ['cpu_cfs_throttled_seconds_total', 'throttledSeconds', 'Total time duration the container has been throttled.'],
];
const OF_DISK: readonly Row<Omit<DiskCounters, 'device'>>[] = [
  ['fs_reads_total', 'reads', 'Cumulative count of reads completed'],
  ['fs_writes_total', 'writes', 'Cumulative count of writes completed'],
  ['fs_reads_bytes_total', 'readBytes', 'Cumulative count of bytes read'],
  ['fs_writes_bytes_total', 'writtenBytes', 'Cumulative count of bytes written'],
];

/** The part of `/metrics/cadvisor` that the runtime does not tell: who is throttled, and who writes to the card. */
export async function cgroupMetrics(
  { pods }: Usage,
  view: Pick<KubeletView, 'cgroupCounters'>,
): Promise<MetricFamily[]> {
  const all: { readonly labels: Readonly<Record<string, string>>; readonly counters: CgroupCounters }[] = [];
  for (const usage of pods)
    for (const { stats } of usage.containers)
      all.push({ labels: containerLabels(usage, stats.id), counters: await view.cgroupCounters(usage.pod, stats.id) });
  const disks = all.flatMap(({ labels, counters }) =>
    counters.disks.map((disk) => ({ labels: { ...labels, device: disk.device }, counters: disk })),
  );
  return [...OF_CONTAINER.map((row) => family(row, all)), ...OF_DISK.map((row) => family(row, disks))];
}

function family<K extends string>(
  [name, field, help]: readonly [string, K, string],
  all: readonly { labels: Readonly<Record<string, string>>; counters: Readonly<Record<K, number | undefined>> }[],
): MetricFamily {
  const samples = all.map(({ labels, counters }) => ({ labels, value: counters[field] }));
  return { name: `container_${name}`, help, type: name.endsWith('_total') ? 'counter' : 'gauge', samples };
}
