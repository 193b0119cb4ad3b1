import type { KubeObject } from '../../../src/api/objects.ts';
import {
  cronJobs,
  daemonSets,
  deployments,
  horizontalPodAutoscalers,
  jobs,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  replicaSets,
  replicationControllers,
  resourceQuotas,
  services,
  statefulSets,
} from '../../../src/client/resources.ts';
import type { Scene } from './scene.ts';

/**
 * What a cluster's life asks of its controllers. Each plays in a namespace of its own and ends when there is nothing left to
 * do. Images say what becomes of a pod: `broken` never gets ready, `ends-0` and `ends-1` end with that code at once.
 */
export const SCENES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'rollout-and-back': async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(3, 'one') });
    await scene.rolledOut(3);
    for (const image of ['two', 'three', 'one']) {
      await scene.patch(deployments, 'web', { spec: { template: template(image) } });
      await scene.rolledOut(3);
    }
  },
  'rollout-that-stalls': async (scene) => {
    await scene.create(deployments, 'web', { spec: { ...deployment(4, 'one'), progressDeadlineSeconds: 8 } });
    await scene.rolledOut(4);
    await scene.patch(deployments, 'web', { spec: { template: template('broken') } });
    await scene.until(deployments, 'web', (web) => conditionOf(web, 'Progressing') === 'ProgressDeadlineExceeded');
  },
  'size-in-mid-rollout': async (scene) => {
    const rollingUpdate = { maxSurge: 3, maxUnavailable: 2 };
    await scene.create(deployments, 'web', { spec: { ...deployment(10, 'one'), strategy: { rollingUpdate } } });
    await scene.rolledOut(10);
    await scene.patch(deployments, 'web', { spec: { template: template('broken') } });
    await scene.until(deployments, 'web', ({ status }) => status?.updatedReplicas === 5 && status.readyReplicas === 8);
    await scene.patch(deployments, 'web', { spec: { replicas: 15 } });
    await scene.until(deployments, 'web', ({ status }) => status?.replicas === 18 && status.readyReplicas === 11);
  },
  paused: async (scene) => {
    await scene.create(deployments, 'web', { spec: { ...deployment(2, 'one'), revisionHistoryLimit: 1 } });
    await scene.rolledOut(2);
    await scene.patch(deployments, 'web', { spec: { paused: true, template: template('two') } });
    await scene.patch(deployments, 'web', { spec: { replicas: 3 } });
    await scene.until(deployments, 'web', ({ status }) => status?.readyReplicas === 3);
  },
  recreate: async (scene) => {
    await scene.create(deployments, 'web', { spec: { ...deployment(2, 'one'), strategy: { type: 'Recreate' } } });
    await scene.rolledOut(2);
    await scene.patch(deployments, 'web', { spec: { template: template('two') } });
    await scene.rolledOut(2);
  },
  adoption: async (scene) => {
    for (const name of ['a', 'b', 'c']) await scene.create(pods, name, template('one'));
    const { selector } = deployment(0, '');
    await scene.create(replicaSets, 'web', { spec: { replicas: 4, selector, template: template('one') } });
    await scene.until(replicaSets, 'web', ({ status }) => status?.readyReplicas === 4);
    await scene.patch(pods, 'a', { metadata: { labels: { app: 'stray' } } });
    await scene.until(replicaSets, 'web', ({ status }) => status?.readyReplicas === 4);
    await scene.until(pods, 'a', ({ metadata }) => (metadata?.ownerReferences ?? []).length === 0);
  },
  'orphaned-by-its-delete': async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(2, 'one') });
    await scene.rolledOut(2);
    await scene.delete(deployments, 'web', 'Orphan');
    await scene.gone(deployments, 'web');
  },
  'deleted-in-the-background': async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(2, 'one') });
    await scene.rolledOut(2);
    await scene.delete(deployments, 'web', 'Background');
    await scene.noneLeft(pods);
  },
  'deleted-in-the-foreground': async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(2, 'one') });
    await scene.rolledOut(2);
    await scene.delete(deployments, 'web', 'Foreground');
    await scene.gone(deployments, 'web');
  },
  'replication-controller': async (scene) => {
    const selector = { app: 'web' };
    await scene.create(replicationControllers, 'web', { spec: { replicas: 2, selector, template: template('one') } });
    await scene.until(replicationControllers, 'web', ({ status }) => status?.readyReplicas === 2);
  },
  'set-in-order': async (scene) => {
    await scene.create(statefulSets, 'db', { spec: statefulSet(3, 'one') });
    await scene.until(statefulSets, 'db', ({ status }) => status?.availableReplicas === 3);
    const rollingUpdate = { partition: 1 };
    await scene.patch(statefulSets, 'db', { spec: { template: template('two'), updateStrategy: { rollingUpdate } } });
    await scene.until(statefulSets, 'db', ({ status }) => status?.updatedReplicas === 2 && status.readyReplicas === 3);
    await scene.patch(statefulSets, 'db', { spec: { replicas: 2 } });
    await scene.until(statefulSets, 'db', ({ status }) => status?.replicas === 2);
  },
  'set-in-parallel-that-breaks': async (scene) => {
    const spec = { ...statefulSet(3, 'one'), podManagementPolicy: 'Parallel', ordinals: { start: 5 } };
    await scene.create(statefulSets, 'db', { spec });
    await scene.until(statefulSets, 'db', ({ status }) => status?.availableReplicas === 3);
    await scene.patch(statefulSets, 'db', { spec: { template: template('broken') } });
    await scene.until(statefulSets, 'db', ({ status }) => status?.updatedReplicas === 1 && status.readyReplicas === 2);
  },
  'set-with-claims': async (scene) => {
    const storage = { resources: { requests: { storage: '1Gi' } }, accessModes: ['ReadWriteOnce'] };
    const storageClassName = scene.namespace;
    for (const name of ['one', 'two'])
      await scene.create(persistentVolumes, `${scene.namespace}-${name}`, {
        spec: {
          capacity: { storage: '1Gi' },
          accessModes: storage.accessModes,
          hostPath: { path: `/data/${name}` },
          storageClassName,
        },
      });
    const claim = { metadata: { name: 'data' }, spec: { ...storage, storageClassName } };
    const policy = { whenDeleted: 'Retain', whenScaled: 'Delete' };
    const spec = { ...statefulSet(2, 'one'), volumeClaimTemplates: [claim] };
    await scene.create(statefulSets, 'db', { spec: { ...spec, persistentVolumeClaimRetentionPolicy: policy } });
    await scene.until(statefulSets, 'db', ({ status }) => status?.availableReplicas === 2);
    await scene.patch(statefulSets, 'db', { spec: { replicas: 1 } });
    await scene.until(statefulSets, 'db', ({ status }) => status?.replicas === 1);
    await scene.gone(persistentVolumeClaims, 'data-db-1');
  },
  'one-on-each-board': async (scene) => {
    const spec = { selector: { matchLabels: { app: 'web' } }, template: template('one') };
    await scene.create(daemonSets, 'net', { spec });
    await scene.until(daemonSets, 'net', ({ status }) => status?.numberAvailable === 2);
    await scene.patch(daemonSets, 'net', { spec: { template: template('two') } });
    await scene.until(
      daemonSets,
      'net',
      ({ status }) => status?.updatedNumberScheduled === 2 && status.numberAvailable === 2,
    );
  },
  'one-on-one-board': async (scene) => {
    const pod = template('one');
    const spec = { selector: { matchLabels: { app: 'web' } }, updateStrategy: { type: 'OnDelete' } };
    const there = { ...pod, spec: { ...pod.spec, nodeSelector: { 'kubernetes.io/hostname': 'w1' } } };
    await scene.create(daemonSets, 'net', { spec: { ...spec, template: there } });
    await scene.until(daemonSets, 'net', ({ status }) => status?.numberAvailable === 1);
    await scene.patch(daemonSets, 'net', { spec: { template: template('two') } });
    await scene.until(daemonSets, 'net', ({ status }) => status?.observedGeneration === 2);
  },
  'job-that-ends': async (scene) => {
    await scene.create(jobs, 'work', { spec: { completions: 3, parallelism: 2, template: task('ends-0') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Complete') !== undefined);
  },
  'job-that-fails': async (scene) => {
    await scene.create(jobs, 'work', { spec: { backoffLimit: 1, template: task('ends-1') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Failed') !== undefined);
  },
  'job-of-indexes': async (scene) => {
    const spec = { completionMode: 'Indexed', completions: 3, parallelism: 3, backoffLimitPerIndex: 0 };
    await scene.create(jobs, 'work', { spec: { ...spec, maxFailedIndexes: 3, template: task('ends-1') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Failed') !== undefined);
  },
  'job-with-a-policy': async (scene) => {
    const onExitCodes = { operator: 'In', values: [1] };
    const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes }] };
    await scene.create(jobs, 'work', { spec: { podFailurePolicy, template: task('ends-1') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Failed') !== undefined);
  },
  'job-that-is-good-enough': async (scene) => {
    const successPolicy = { rules: [{ succeededCount: 1 }] };
    const spec = { completionMode: 'Indexed', completions: 2, parallelism: 1, successPolicy };
    await scene.create(jobs, 'work', { spec: { ...spec, template: task('ends-0') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Complete') !== undefined);
  },
  'job-that-waits': async (scene) => {
    await scene.create(jobs, 'work', { spec: { parallelism: 2, template: task('one') } });
    await scene.until(jobs, 'work', ({ status }) => status?.ready === 2);
    await scene.patch(jobs, 'work', { spec: { suspend: true } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Suspended') !== undefined);
    await scene.noneLeft(pods);
  },
  'job-with-a-deadline': async (scene) => {
    await scene.create(jobs, 'work', { spec: { activeDeadlineSeconds: 3, template: task('one') } });
    await scene.until(jobs, 'work', (job) => conditionOf(job, 'Failed') !== undefined);
  },
  'job-that-tidies-up': async (scene) => {
    await scene.create(jobs, 'work', { spec: { ttlSecondsAfterFinished: 1, template: task('ends-0') } });
    await scene.gone(jobs, 'work');
    await scene.noneLeft(pods);
  },
  'every-minute': async (scene) => {
    const jobTemplate = { spec: { template: task('ends-0') } };
    const spec = { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate };
    await scene.create(cronJobs, 'backup', { spec });
    await scene.until(cronJobs, 'backup', ({ status }) => status?.lastSuccessfulTime !== undefined);
    await scene.patch(cronJobs, 'backup', { spec: { suspend: true } });
  },
  budgets: async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(3, 'one') });
    await scene.rolledOut(3);
    const selector = { matchLabels: { app: 'web' } };
    await scene.create(podDisruptionBudgets, 'some', { spec: { minAvailable: 1, selector } });
    await scene.create(podDisruptionBudgets, 'share', { spec: { maxUnavailable: '30%', selector } });
    await scene.create(podDisruptionBudgets, 'nobody', {
      spec: { minAvailable: 1, selector: { matchLabels: { a: 'b' } } },
    });
    for (const name of ['some', 'share', 'nobody'])
      await scene.until(podDisruptionBudgets, name, ({ status }) => status?.observedGeneration === 1);
  },
  endpoints: async (scene) => {
    const ports = [{ name: 'http', port: 80, targetPort: 8080 }];
    await scene.create(services, 'web', { spec: { selector: { app: 'web' }, ports } });
    await scene.create(services, 'db', { spec: { selector: { app: 'web' }, clusterIP: 'None' } });
    await scene.create(deployments, 'web', { spec: deployment(2, 'one') });
    await scene.rolledOut(2);
  },
  quota: async (scene) => {
    await scene.create(resourceQuotas, 'small', { spec: { hard: { pods: '2', 'count/deployments.apps': '4' } } });
    await scene.until(resourceQuotas, 'small', ({ status }) => status?.used?.['pods'] === '0');
    await scene.create(deployments, 'web', { spec: deployment(3, 'one') });
    await scene.until(deployments, 'web', (web) => conditionOf(web, 'ReplicaFailure') !== undefined);
    await scene.until(resourceQuotas, 'small', ({ status }) => status?.used?.['pods'] === '2');
  },
  autoscaler: async (scene) => {
    await scene.create(deployments, 'web', { spec: deployment(1, 'one') });
    await scene.rolledOut(1);
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
    await scene.create(horizontalPodAutoscalers, 'web', { spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 3 } });
    await scene.rolledOut(2);
    await scene.until(horizontalPodAutoscalers, 'web', (one) => conditionOf(one, 'ScalingActive') !== undefined);
  },
};

function template(image: string) {
  return {
    metadata: { labels: { app: 'web' } },
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image }] },
  };
}

/** A pod that a Job may have. */
function task(image: string): object {
  const { metadata, spec } = template(image);
  return { metadata, spec: { ...spec, restartPolicy: 'Never' } };
}

function deployment(replicas: number, image: string) {
  return { replicas, selector: { matchLabels: { app: 'web' } }, template: template(image) };
}

function statefulSet(replicas: number, image: string) {
  return { ...deployment(replicas, image), serviceName: 'db' };
}

/** The reason of a condition, empty if it gives none; undefined where there is no such condition. */
function conditionOf(object: KubeObject, type: string): string | undefined {
  const { status } = object as { status?: { conditions?: { type: string; reason?: string }[] } };
  const condition = status?.conditions?.find((one) => one.type === type);
  return condition === undefined ? undefined : (condition.reason ?? '');
}
