import { nodes, pods } from '../../../src/client/resources.ts';
import { createDaemonSetController } from '../../../src/controller/workloads/daemon-set.ts';
import { createDeploymentController } from '../../../src/controller/workloads/deployment.ts';
import { createEndpointSliceController } from '../../../src/controller/services/endpoint-slice.ts';
import { createJobController } from '../../../src/controller/workloads/job.ts';
import { createNodeLifecycleController } from '../../../src/controller/nodes/node-lifecycle.ts';
import { byNodeName } from '../../../src/controller/nodes/node-name-index.ts';
import type { Probe } from '../../../src/controller/nodes/node-monitor.ts';
import { createPodGarbageCollector } from '../../../src/controller/nodes/pod-gc.ts';
import { createReplicaSetController } from '../../../src/controller/workloads/replica-set.ts';
import { createStatefulSetController } from '../../../src/controller/workloads/stateful-set.ts';
import { createTaintEvictionController } from '../../../src/controller/nodes/taint-eviction.ts';
import { runCluster } from '../../controller/cluster.ts';
import { Random } from '../raft/random.ts';
import { Boards } from './boards.ts';
import { Workloads } from './workloads.ts';

export interface Course {
  readonly seed: number;
  readonly boards: number;
  /** How long boards come and go, in simulated seconds. */
  readonly seconds: number;
}

/** How long all may take to be as asked for once every plug is in. */
const REST_S = 900;
/** A board is without power for up to so long. */
const OUT_S = 300;

/**
 * Boards lose their power and get it back, some for good, others are new, while people change what runs on them: after
 * that all objects are as asked for. Gives what happened. @throws Error with what is wrong
 */
export async function simulateBoards({ seed, boards: count, seconds }: Course): Promise<Record<string, number>> {
  const random = new Random(seed);
  const stop = new AbortController();
  let probe: Probe = async () => 'answers';
  const cluster = runCluster(
    [
      createDeploymentController,
      createReplicaSetController,
      createStatefulSetController,
      createDaemonSetController,
      createJobController,
      createEndpointSliceController,
      createNodeLifecycleController(async (...asked) => probe(...asked)),
      createTaintEvictionController(async (...asked) => probe(...asked)),
      createPodGarbageCollector,
    ],
    stop.signal,
  );
  const { client, clock, informers } = cluster;
  const caches = { pods: informers.of(pods, { node: byNodeName }), nodes: informers.of(nodes) };
  const boards = new Boards({ client, clock, random }, caches);
  ({ probe } = boards);
  const workloads = new Workloads(client, random);
  const happened = { pulled: 0, replaced: 0, changed: 0, calls: 0, settledAfterS: 0 };
  let second = 0;
  const next = async (): Promise<void> => {
    second += 1;
    await clock.advance(1_000);
    await boards.work(second);
    happened.calls += client.calls.length;
    client.calls.length = 0;
  };

  try {
    for (let index = 0; index < count; index += 1) await boards.add(`b${index}`);
    await workloads.create(Math.ceil(count / 5));
    for (let i = 0; i < 30; i += 1) await next();

    const back = new Map<string, number>();
    for (let left = seconds; left > 0; left -= 1) {
      // Each board loses its power about once in half an hour.
      for (let i = random.below(Math.ceil(count / 900) + 1); i > 0; i -= 1) {
        const name = random.pick([...boards.on]);
        if (name === undefined) continue;
        boards.pull(name);
        happened.pulled += 1;
        back.set(name, second + 1 + random.below(OUT_S));
      }
      for (const [name, atS] of back) {
        if (atS > second) continue;
        back.delete(name);
        if (random.oneIn(10)) {
          await client.delete(nodes, { namespace: '', name });
          await boards.add(`${name}x`);
          happened.replaced += 1;
        } else await boards.plug(name);
      }
      if (random.oneIn(3)) {
        await workloads.change();
        happened.changed += 1;
      }
      await next();
    }

    for (const name of back.keys()) await boards.plug(name);
    const endS = second;
    for (;;) {
      for (let i = 0; i < 10; i += 1) await next();
      const wrongs = await workloads.wrongs();
      happened.settledAfterS = second - endS;
      if (wrongs.length === 0) return happened;
      if (happened.settledAfterS > REST_S)
        throw new Error(
          `after ${REST_S} s of rest, ${wrongs.length} things are wrong:\n${wrongs.slice(0, 10).join('\n').slice(0, 4_000)}`,
        );
    }
  } finally {
    stop.abort();
    await cluster.running;
  }
}
