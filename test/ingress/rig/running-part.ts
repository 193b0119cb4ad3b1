import type { Test } from 'tap';
import { INGRESS_CONTROLLER } from '../../../src/api/load-balancer.ts';
import type { EventRecorder } from '../../../src/client/event-recorder.ts';
import { ingressClasses, nodes, services } from '../../../src/client/resources.ts';
import { runIngress } from '../../../src/ingress/run-ingress.ts';
import { type Clock, systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { untilAborted } from '../../../src/process/until-aborted.ts';
import { until } from '../../controller/real-cluster.ts';
import { createFakeApiClient, type FakeApiClient } from '../../fake/api-client.ts';
import type { Question } from './ask.ts';
import { EngineRig } from './engine-rig.ts';

export interface RunningPart {
  readonly rig: EngineRig;
  readonly client: FakeApiClient;
  /** Each Event so far, as `object reason`. */
  readonly events: readonly string[];
  /** Settles once `/` of the host gives this answer. */
  readonly answers: (wanted: string, host: string, question?: Question) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** Pauses below a second are for bursts of changes, and need not be waited for here. */
const clock: Clock = {
  ...systemClock,
  sleepMs: async (ms, signal) => systemClock.sleepMs(ms < 1000 ? 10 : ms, signal),
};

/** The part as board c1 runs it, with real HAProxy and a fake API. Every outside name resolves to an address of a pod. */
export async function startPart(t: Test, now = (): Date => new Date()): Promise<RunningPart> {
  const rig = await EngineRig.open('3.0');
  const client = createFakeApiClient(now);
  client.seed(ingressClasses, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'bramble' },
    spec: { controller: INGRESS_CONTROLLER },
  });
  client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'c1' } });
  client.seed(services, ...rig.services);
  const events: string[] = [];
  const recorder: EventRecorder = {
    record: ({ name }, _, reason) => void events.push(`${name} ${reason}`),
    run: untilAborted,
  };
  const cluster = {
    clusterDomain: 'cluster.local',
    clusterRanges: ['10.244.0.0/16'],
    resolve: async () => ['10.244.1.5'],
  };
  const board = { nodeName: 'c1', pageName: 'bramble.local', identity: 'c1', address: rig.address, engine: rig.engine };
  const ending = new AbortController();
  const running = runIngress({ ...cluster, ...board, client, recorder, clock, log: silentLog }, ending.signal);
  const stop = async (): Promise<void> => {
    ending.abort();
    await running;
  };
  t.teardown(async () => {
    await stop();
    await rig.close();
  });
  const answers: RunningPart['answers'] = async (wanted, host, question) =>
    until(async () => (await rig.say(host, '/', question).catch(String)) === wanted, 120_000, `${host} says ${wanted}`);
  return { rig, client, events, answers, stop };
}
