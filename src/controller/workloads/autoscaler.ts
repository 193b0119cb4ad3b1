import { isDeepStrictEqual } from 'node:util';
import { isConditionTrue } from '../../api/condition.ts';
import { errorText } from '../../api/error-text.ts';
import { parseLabelSelector } from '../../api/label-selector-parser.ts';
import type { HorizontalPodAutoscaler, HorizontalPodAutoscalerStatus, MetricStatus, Pod } from '../../api/objects.ts';
import { matchesLabels } from '../../api/selector.ts';
import { rfc3339 } from '../../api/time.ts';
import type { EventRecorder } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { horizontalPodAutoscalers, pods } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { demandOf, type Scaled, toleranceOf } from './autoscaler-demand.ts';
import { MetricsClient } from './autoscaler-metrics.ts';
import { decideReplicas, type Memory, remember, type Why } from './autoscaler-plan.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController, queueEach } from '../controller.ts';
import { OwnObjects } from '../own-objects.ts';
import { type Scale, ScaleClient } from './scale-target.ts';

/** As upstream's --horizontal-pod-autoscaler-sync-period. */
const PERIOD_MS = 15_000;

/** Gives workloads as many replicas as their load asks for. */
export const createAutoscalerController: CreateController = (context) => {
  const recorder = context.recorder('horizontal-pod-autoscaler');
  const sync = new AutoscalerSync(context, recorder);
  const controller = queuedController({
    name: 'horizontalpodautoscaler',
    context,
    workers: 5,
    needs: [sync.own.objects, sync.pods],
    connect: (queue) => queueEach(sync.own.objects, queue),
    reconcile: async (key, signal, queue) => sync.run(key, signal, queue),
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};

/** What a sync finds out, to be written at its end. */
interface Draft {
  readonly conditions: Map<string, Why & { readonly status: 'True' | 'False' }>;
  metrics: MetricStatus[];
}

class AutoscalerSync {
  readonly own: OwnObjects<HorizontalPodAutoscaler>;
  readonly pods: Informer<Pod>;
  readonly #context: ControllerContext;
  readonly #scales: ScaleClient;
  readonly #metrics: MetricsClient;
  /** By key: what was recommended and done lately. */
  readonly #memories = new Map<string, Memory>();
  readonly #dueMs = new Map<string, number>();

  constructor(context: ControllerContext, recorder: EventRecorder) {
    this.#context = context;
    this.#scales = new ScaleClient(context.client);
    this.#metrics = new MetricsClient(context.client);
    this.own = new OwnObjects(context, recorder, horizontalPodAutoscalers);
    this.pods = context.informers.of(pods);
    this.own.objects.onChange((before, now) => {
      if (now !== undefined || before === undefined) return;
      this.#memories.delete(keyOf(before));
      this.#forgetDue(keyOf(before));
    });
  }

  #forgetDue(key: string): void {
    for (const known of this.#dueMs.keys()) if (known.startsWith(`${key}/`)) this.#dueMs.delete(known);
  }

  async run(key: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const autoscaler = this.own.next(key, queue);
    if (autoscaler === undefined) return;
    // The autoscaler's own status writes are changes, too, and no reason to measure again.
    const nowMs = this.#context.clock.nowMs();
    const generation = autoscaler.metadata?.generation ?? 0;
    const dueKey = `${key}/${generation}`;
    const dueMs = this.#dueMs.get(dueKey) ?? 0;
    if (dueMs > nowMs && dueMs <= nowMs + PERIOD_MS) return queue.addAfter(key, dueMs - nowMs);
    this.#forgetDue(key);
    this.#dueMs.set(dueKey, nowMs + PERIOD_MS);
    queue.addAfter(key, PERIOD_MS);
    const draft: Draft = { conditions: new Map(), metrics: [] };
    try {
      await this.#scale(autoscaler, draft, signal);
    } catch (error) {
      signal.throwIfAborted();
      this.#context.log.part('horizontalpodautoscaler').debug('an autoscaler cannot scale', { key, error });
    }
  }

  async #scale(autoscaler: HorizontalPodAutoscaler, draft: Draft, signal: AbortSignal): Promise<void> {
    const reference = autoscaler.spec?.scaleTargetRef;
    const target = {
      apiVersion: reference?.apiVersion ?? '',
      kind: reference?.kind ?? '',
      name: reference?.name ?? '',
      namespace: autoscaler.metadata?.namespace ?? '',
    };
    let scale: Scale;
    try {
      scale = await this.#scales.get(target, signal);
    } catch (error) {
      signal.throwIfAborted();
      const text = errorText(error);
      this.own.record(autoscaler, 'Warning', 'FailedGetScale', text);
      note(
        draft,
        'AbleToScale',
        'False',
        'FailedGetScale',
        `the HPA controller was unable to get the target's current scale: ${text}`,
      );
      return this.#write(autoscaler, draft, {}, signal);
    }
    note(
      draft,
      'AbleToScale',
      'True',
      'SucceededGetScale',
      "the HPA controller was able to get the target's current scale",
    );
    const current = scale.spec?.replicas ?? 0;
    const wanted = await this.#wanted(autoscaler, scale, draft, signal);
    if (wanted === undefined || wanted.replicas === current)
      return this.#write(
        autoscaler,
        draft,
        { currentReplicas: current, ...(wanted === undefined ? {} : { desiredReplicas: current }) },
        signal,
      );
    try {
      await this.#scales.resize(target, scale, wanted.replicas, signal);
    } catch (error) {
      signal.throwIfAborted();
      const text = errorText(error);
      this.own.record(
        autoscaler,
        'Warning',
        'FailedRescale',
        `New size: ${wanted.replicas}; reason: ${wanted.reason}; error: ${text}`,
      );
      note(
        draft,
        'AbleToScale',
        'False',
        'FailedUpdateScale',
        `the HPA controller was unable to update the target scale: ${text}`,
      );
      return this.#write(autoscaler, draft, { currentReplicas: current }, signal);
    }
    note(
      draft,
      'AbleToScale',
      'True',
      'SucceededRescale',
      `the HPA controller was able to update the target scale to ${wanted.replicas}`,
    );
    if (wanted.replicas === 0)
      note(draft, 'ScaledToZero', 'True', 'ScaledToZero', 'the HPA controller scaled the workload to zero');
    else if (isConditionTrue(autoscaler, 'ScaledToZero'))
      note(draft, 'ScaledToZero', 'False', 'NotScaledToZero', 'the HPA controller did not scale the workload to zero');
    this.own.record(
      autoscaler,
      'Normal',
      'SuccessfulRescale',
      `New size: ${wanted.replicas}; reason: ${wanted.reason}`,
    );
    const timeMs = this.#context.clock.nowMs();
    this.#remember(autoscaler, { changes: { value: wanted.replicas - current, timeMs } });
    const news = { currentReplicas: current, desiredReplicas: wanted.replicas, lastScaleTime: rfc3339(timeMs) };
    await this.#write(autoscaler, draft, news, signal);
  }

  /** How many replicas there are to be, and why; undefined when nobody can tell. */
  async #wanted(
    autoscaler: HorizontalPodAutoscaler,
    scale: Scale,
    draft: Draft,
    signal: AbortSignal,
  ): Promise<{ readonly replicas: number; readonly reason: string } | undefined> {
    const current = scale.spec?.replicas ?? 0;
    const { minReplicas = 1 } = autoscaler.spec ?? {};
    const maxReplicas = autoscaler.spec?.maxReplicas ?? 1;
    // A workload that somebody else has scaled to zero is meant to rest.
    if (current === 0 && !isConditionTrue(autoscaler, 'ScaledToZero')) {
      note(
        draft,
        'ScalingActive',
        'False',
        'ScalingDisabled',
        'scaling is disabled since the replica count of the target is zero',
      );
      return { replicas: 0, reason: '' };
    }
    if (current > maxReplicas)
      return { replicas: maxReplicas, reason: 'Current number of replicas above Spec.MaxReplicas' };
    if (current < minReplicas)
      return { replicas: minReplicas, reason: 'Current number of replicas below Spec.MinReplicas' };
    const highest = await this.#measure(autoscaler, scale, draft, signal);
    if (highest === undefined) return undefined;
    const nowMs = this.#context.clock.nowMs();
    const memory = this.#memories.get(keyOf(autoscaler)) ?? {
      recommendations: [{ value: current, timeMs: nowMs }],
      changes: [],
    };
    const decision = decideReplicas({ autoscaler, memory, current, recommended: highest.replicas, nowMs });
    this.#memories.set(keyOf(autoscaler), memory);
    this.#remember(autoscaler, { recommendations: { value: highest.replicas, timeMs: nowMs } });
    const { stabilized, limited } = decision;
    note(
      draft,
      'AbleToScale',
      'True',
      stabilized?.reason ?? 'ReadyForNewScale',
      stabilized?.message ?? 'recommended size matches current size',
    );
    note(
      draft,
      'ScalingLimited',
      limited === undefined ? 'False' : 'True',
      limited?.reason ?? 'DesiredWithinRange',
      limited?.message ?? 'the desired count is within the acceptable range',
    );
    const reason = highest.replicas > current ? `${highest.metric} above target` : 'All metrics below target';
    return { replicas: decision.replicas, reason };
  }

  /** The metric that asks for most. While one is missing, nothing shrinks; while all are, nothing changes. */
  async #measure(
    autoscaler: HorizontalPodAutoscaler,
    scale: Scale,
    draft: Draft,
    signal: AbortSignal,
  ): Promise<{ readonly replicas: number; readonly metric: string } | undefined> {
    const specs = autoscaler.spec?.metrics ?? [];
    const selector = scale.status?.selector ?? '';
    if (selector === '') {
      this.own.record(autoscaler, 'Warning', 'SelectorRequired', 'selector is required');
      note(draft, 'ScalingActive', 'False', 'InvalidSelector', "the HPA target's scale is missing a selector");
      return undefined;
    }
    let highest: { readonly replicas: number; readonly metric: string } | undefined;
    let failure: Why | undefined;
    let failures = 0;
    const scaled = this.#scaled(autoscaler, scale, selector);
    for (const spec of specs) {
      try {
        const demand = await demandOf(spec, scaled, signal);
        draft.metrics.push(demand.status);
        if (demand.replicas > (highest?.replicas ?? -1)) highest = demand;
      } catch (error) {
        signal.throwIfAborted();
        failures += 1;
        draft.metrics.push({ type: '' }); // as upstream: each metric keeps its place
        const text = errorText(error);
        const reason = `FailedGet${spec.type}Metric`;
        this.own.record(autoscaler, 'Warning', reason, text);
        failure ??= { reason, message: `the HPA was unable to compute the replica count: ${text}` };
      }
    }
    if (highest === undefined || (failure !== undefined && highest.replicas < (scale.spec?.replicas ?? 0))) {
      const text = `invalid metrics (${failures} invalid out of ${specs.length}), first error is: ${failure?.message}`;
      this.own.record(autoscaler, 'Warning', 'FailedComputeMetricsReplicas', text);
      if (failure !== undefined) note(draft, 'ScalingActive', 'False', failure.reason, failure.message);
      return undefined;
    }
    const message = `the HPA was able to successfully calculate a replica count from ${highest.metric}`;
    note(draft, 'ScalingActive', 'True', 'ValidMetricFound', message);
    return highest;
  }

  #scaled(autoscaler: HorizontalPodAutoscaler, scale: Scale, selector: string): Scaled {
    const namespace = autoscaler.metadata?.namespace ?? '';
    const requirements = parseLabelSelector(selector);
    return {
      metrics: this.#metrics,
      scales: this.#scales,
      namespace,
      selector,
      pods: this.pods.lister.list(namespace).filter(({ metadata }) => matchesLabels(requirements, metadata?.labels)),
      current: scale.spec?.replicas ?? 0,
      tolerance: toleranceOf(autoscaler),
      nowMs: this.#context.clock.nowMs(),
    };
  }

  #remember(autoscaler: HorizontalPodAutoscaler, news: Parameters<typeof remember>[2]): void {
    const memory = this.#memories.get(keyOf(autoscaler)) ?? { recommendations: [], changes: [] };
    this.#memories.set(keyOf(autoscaler), remember(memory, autoscaler, news));
  }

  async #write(
    autoscaler: HorizontalPodAutoscaler,
    draft: Draft,
    news: Partial<HorizontalPodAutoscalerStatus>,
    signal: AbortSignal,
  ): Promise<void> {
    const before = autoscaler.status?.conditions ?? [];
    const nowMs = this.#context.clock.nowMs();
    const noted = [...draft.conditions].map(([type, condition]) => {
      const old = before.find((one) => one.type === type);
      const lastTransitionTime = old?.status === condition.status ? old.lastTransitionTime : undefined;
      return { type, lastTransitionTime: lastTransitionTime ?? rfc3339(nowMs), ...condition };
    });
    const kept = before.filter(({ type }) => !draft.conditions.has(type));
    const status: HorizontalPodAutoscalerStatus = {
      desiredReplicas: 0,
      ...autoscaler.status,
      ...news,
      currentMetrics: draft.metrics,
      conditions: [...noted, ...kept],
      observedGeneration: autoscaler.metadata?.generation ?? 0,
    };
    if (!isDeepStrictEqual(autoscaler.status, status)) await this.own.writeStatus(autoscaler, status, signal);
  }
}

function note(draft: Draft, type: string, status: 'True' | 'False', reason: string, message: string): void {
  draft.conditions.set(type, { status, reason, message });
}
