import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import type { Node, Pod } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import { Exchange } from '../../../src/apiserver/exchange.ts';
import { requestInfo } from '../../../src/apiserver/request-info.ts';
import { type NodeSample, readSummary } from '../../../src/apiserver/usage/node-sample.ts';
import { ResourceMetrics } from '../../../src/apiserver/usage/resource-metrics.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { ACCOUNT, DecisionServer, POD } from '../decision-server.ts';

const START = '2026-01-01T00:00:00Z';

/** What a kubelet says at this second, with these containers in the pod of that uid. */
function look(seconds: number, uid: string, containers: Readonly<Record<string, number>>): NodeSample {
  const time = new Date(Date.parse(START) + seconds * 1000).toISOString();
  const used = (cores: number): object => ({
    startTime: START,
    cpu: { time, usageCoreNanoSeconds: cores * seconds * 1e9 },
    memory: { time, workingSetBytes: 2 ** 20 },
  });
  const summary = readSummary({
    node: used(0.5),
    pods: [
      { podRef: { uid }, containers: Object.entries(containers).map(([name, cores]) => ({ name, ...used(cores) })) },
    ],
  });
  if (summary === null) throw new Error('no summary');
  return summary;
}

/** Asks for a path; code and body. */
async function serve(t: Test, metrics: ResourceMetrics): Promise<(path: string) => Promise<[number, unknown]>> {
  const server = createServer((request, response) => {
    const { signal } = new AbortController();
    const exchange = new Exchange(request, response, signal);
    const info = requestInfo(exchange.method, exchange.path, exchange.query);
    metrics.handle(exchange, info).catch((error: unknown) => {
      response.writeHead(error instanceof StatusError ? error.code : 500).end(JSON.stringify(error));
    });
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  t.teardown(() => {
    server.close();
  });
  return async (path) => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/apis/metrics.k8s.io/v1beta1/${path}`;
    const answer = await fetch(url);
    return [answer.status, await answer.json()];
  };
}

void t.test('metrics of nodes and pods come from their kubelets', async (t) => {
  const { registry } = await DecisionServer.start();
  for (const name of ['w1', 'silent']) await registry.create<Node>('nodes', { metadata: { name } } as Node);
  await registry.create('serviceaccounts', ACCOUNT);
  const pod = await registry.create<Pod>('pods', {
    ...POD,
    metadata: { ...POD.metadata, labels: { app: 'web' } },
    spec: { ...POD.spec, nodeName: 'w1' },
  } as Pod);
  await registry.update<Pod>('pods', 'default', 'web', (one) => ({ ...one, status: { phase: 'Running' } }), 'status');
  const uid = pod.metadata?.uid ?? '';
  let containers: Readonly<Record<string, number>> = { c: 0.25 };
  const usage = {
    read: (node: string) =>
      Promise.resolve(node === 'w1' ? { before: look(10, uid, containers), now: look(20, uid, containers) } : null),
  };
  const get = await serve(t, new ResourceMetrics({ registry, usage, clock: systemClock }));

  t.match(await get('nodes'), [
    200,
    {
      kind: 'NodeMetricsList',
      items: [{ metadata: { name: 'w1' }, window: '10s', usage: { cpu: '500000000n', memory: '1024Ki' } }],
    },
  ]);
  t.match(await get('nodes/silent'), [404, { message: 'nodemetrics.metrics.k8s.io "silent" not found' }]);
  t.match(await get('namespaces/default/pods/web'), [
    200,
    { kind: 'PodMetrics', containers: [{ name: 'c', usage: { cpu: '250000000n', memory: '1024Ki' } }] },
  ]);
  const countOf = async (path: string): Promise<unknown> => ((await get(path))[1] as { items: unknown[] }).items.length;
  t.equal(await countOf('pods?labelSelector=app%3Dweb'), 1);
  t.equal(await countOf('pods?labelSelector=app%3Dother'), 0);
  t.equal(await countOf('namespaces/kube-system/pods'), 0);
  containers = {};
  t.equal(await countOf('pods'), 0, 'a container without numbers: half a pod does not count');
  t.match(await get('services'), [404, Object]);
});
