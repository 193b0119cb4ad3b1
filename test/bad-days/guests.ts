import type { Rack } from '../rack/harness.ts';
import { NAMESPACE } from './household.ts';

export const GUESTS = `${NAMESPACE}-guests`;

/** Runs scripts as pods on their boards for the time of `work`. */
export async function withPods(
  rack: Rack,
  wanted: readonly { board: string; script: string; hostPort?: number }[],
  work: () => Promise<void>,
): Promise<void> {
  const namespace = GUESTS;
  const pods = wanted.map(({ board, script, hostPort }, i) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: `guest-${i}` },
    spec: {
      nodeName: board,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      serviceAccountName: 'guest',
      containers: [
        {
          name: 'guest',
          image: 'docker.io/library/busybox:1',
          imagePullPolicy: 'Never',
          command: ['sh', '-c', script],
          ports: hostPort === undefined ? [] : [{ hostPort, containerPort: hostPort }],
        },
      ],
    },
  }));
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'guest' } };
  const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, account, ...pods];
  try {
    await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await work();
  } finally {
    await rack.tryKubectl(['delete', 'namespace', namespace, '--ignore-not-found']);
  }
}
