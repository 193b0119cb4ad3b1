import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder } from '../client/event-recorder.ts';
import { createInformerSet } from '../client/informer-set.ts';
import { type LeaderElectionOptions, runLeaderElection } from '../client/leader-election.ts';
import { createLeaderMetrics } from '../client/leader-metrics.ts';
import { type LeadGate, leadingClient } from '../client/leading-client.ts';
import type { WorkQueueObserver } from '../client/work-queue.ts';
import { createWorkQueueMetrics } from '../client/work-queue-metrics.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import type { MetricRegistry } from '../process/metrics.ts';
import { runTogether } from '../process/run-together.ts';
import type { ControllerContext } from './controller.ts';
import { allControllers, chosenControllers, type ControllerSettings } from './controller-list.ts';

/** What runControllers() works with. */
export interface ControllersOptions extends ControllerSettings {
  readonly client: ApiClient;
  /** Gives each controller a client of its own service account in kube-system; `client` unless set. */
  readonly clientOf?: (serviceAccount: string) => ApiClient;
  /** Unique per process start. */
  readonly identity: string;
  /** How identities of earlier starts of this process begin: see LeaderElectionOptions. */
  readonly predecessors?: string;
  /** See LeaderElectionOptions. */
  readonly lives?: (identity: string) => Promise<boolean>;
  /** Which run, as upstream's `--controllers` says it; all unless set. */
  readonly controllers?: readonly string[];
  /** Other times than the lease's usual ones. */
  readonly leaderElection?: Pick<LeaderElectionOptions, 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs'>;
  /** Where what they count is registered. */
  readonly metrics?: MetricRegistry;
  readonly clock: Clock;
  readonly log: Log;
}

const LEASE = 'kube-controller-manager';

/** Runs all controllers while this process leads; the others stand by. */
export async function runControllers(options: ControllersOptions, signal: AbortSignal): Promise<void> {
  const { client, identity, predecessors, lives, metrics, clock, log } = options;
  const queueObserver = metrics === undefined ? undefined : createWorkQueueMetrics(metrics);
  const election: LeaderElectionOptions = {
    ...options.leaderElection,
    client,
    lease: { namespace: 'kube-system', name: LEASE },
    identity,
    isGated: true,
    ...(lives === undefined ? {} : { lives }),
    ...(predecessors === undefined ? {} : { predecessors }),
    ...(metrics === undefined ? {} : { onLeading: createLeaderMetrics(metrics, LEASE) }),
    clock,
    log,
  };
  await runLeaderElection(election, async (leading, gate) => runAll(options, { queueObserver, gate }, leading), signal);
}

async function runAll(
  options: ControllersOptions,
  { queueObserver, gate }: { queueObserver: ((name: string) => WorkQueueObserver) | undefined; gate: LeadGate },
  signal: AbortSignal,
): Promise<void> {
  const { client, clock, log } = options;
  const informers = createInformerSet(client, { clock, log });
  const contextOf = (own: ApiClient): ControllerContext => ({
    client: leadingClient(own, gate),
    reader: client,
    informers,
    recorder: (component) => createEventRecorder({ client: own, component, clock, log }),
    ...(queueObserver === undefined ? {} : { queueObserver }),
    clock,
    log,
  });
  const clientOf = options.clientOf ?? (() => client);
  // Made before the informers run: each asks for the caches and indexes that it needs.
  const all = allControllers(options);
  const chosen = chosenControllers(
    all.map(([name]) => name),
    options.controllers ?? ['*'],
  );
  const controllers = all
    .filter(([name]) => chosen.has(name))
    .map(([, account, create]) => create(contextOf(clientOf(account))));
  await runTogether([informers, ...controllers], signal);
}
