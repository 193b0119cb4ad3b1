import t from 'tap';
import type { PodStatus } from '../../src/api/objects.ts';
import { MetricRegistry } from '../../src/process/metrics.ts';
import { ContainerMetrics } from '../../src/kubelet/container-metrics.ts';

// Upstream's test/e2e/node/container_termination_metrics.go, and pkg/kubelet/status TestTerminatedContainersMetric.
void t.test('ContainerMetrics counts each end of a container once', async (t) => {
  const registry = new MetricRegistry();
  const metrics = new ContainerMetrics(registry);
  const running = { state: { running: { startedAt: '2026-01-01T00:00:00Z' } } };
  const ended = (exitCode: number, reason: string) => ({ state: { terminated: { exitCode, reason } } });
  const common = { image: '', imageID: '', ready: false, restartCount: 0 };
  const statuses: PodStatus[] = [
    {},
    { initContainerStatuses: [{ ...common, name: 'a', ...ended(0, 'Completed') }] },
    { containerStatuses: [{ ...common, name: 'a', ...running }] },
    { containerStatuses: [{ ...common, name: 'a', ...ended(139, 'Error') }] },
    { containerStatuses: [{ ...common, name: 'a', ...ended(139, 'Error') }] },
    { containerStatuses: [{ ...common, name: 'a', ...running }] },
    { containerStatuses: [{ ...common, name: 'a', ...ended(139, 'Error') }] },
  ];
  statuses.forEach((status, i) => metrics.compare(statuses[i - 1] ?? {}, status));
  const text = await registry.metrics();
  t.same(text.match(/^kubelet_terminated.*$/gm), [
    'kubelet_terminated_containers_total{container_type="init_container",exit_code="0",reason="Completed"} 1',
    'kubelet_terminated_containers_total{container_type="container",exit_code="139",reason="Error"} 2',
  ]);
});
