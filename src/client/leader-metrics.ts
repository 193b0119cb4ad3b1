import { Gauge, type MetricRegistry } from '../process/metrics.ts';

const NAME = 'leader_election_master_status';

/**
 * Shows in `leader_election_master_status` (component-base, as kube-scheduler's and kube-controller-manager's /metrics)
 * whether this process leads; gives the function to tell it. Candidates for several leases may share a registry.
 */
export function createLeaderMetrics(registry: MetricRegistry, lease: string): (isLeading: boolean) => void {
  const help = 'Whether the reporting system is leader of the lease: 0 a candidate, 1 the leader.';
  const known = registry.getSingleMetric(NAME);
  const gauge =
    known instanceof Gauge ? known : new Gauge({ name: NAME, help, labelNames: ['name'], registers: [registry] });
  gauge.set({ name: lease }, 0);
  return (isLeading) => gauge.set({ name: lease }, isLeading ? 1 : 0);
}
