import { isDeepStrictEqual } from 'node:util';
import type { Job, JobStatus, Pod } from '../../api/objects.ts';
import { selectorOf } from '../../api/selector.ts';
import { jobs } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController } from '../controller.ts';
import { createPods } from './create-pods.ts';
import { type FailureRecord, type JobPlan, planJob } from './job-plan.ts';
import { orphanedJobPods, releasePod } from './job-orphans.ts';
import { endOf, isOurs, jobPod, TRACKING_FINALIZER } from './job-rules.ts';
import { finalStatus, openStatus, settledStatus } from './job-status.ts';
import { OwnedPods } from './owned-pods.ts';

const NO_FAILURES: FailureRecord = { count: 0, lastMs: 0 };

/** Runs each Job's pods until enough of them have succeeded, or too many failed. */
export const createJobController: CreateController = (context) => {
  const recorder = context.recorder('job-controller');
  const owned = new OwnedPods<Job>(context, recorder, {
    resource: jobs,
    selectorOf: (job) => selectorOf(job.spec?.selector),
    isAdoptable: (_pod, job) => isOurs(job),
    finalizers: [TRACKING_FINALIZER],
  });
  const sync = new JobSync(context, owned);
  const controller = queuedController({
    name: 'job',
    context,
    workers: 5,
    needs: [owned.objects, owned.pods],
    connect: (queue) => owned.connect(queue),
    reconcile: async (key, signal, queue) => {
      const job = owned.next(key, queue);
      if (job === undefined || endOf(job) !== undefined) sync.forget(key);
      else if (isOurs(job)) await sync.run(job, signal, queue);
    },
  });
  return { run: async (signal) => runTogether([controller, orphanedJobPods(context), recorder], signal) };
};

class JobSync {
  readonly #context: ControllerContext;
  readonly #owned: OwnedPods<Job>;
  /** By key; lost with this process, as the back-off that they make. */
  readonly #failures = new Map<string, FailureRecord>();

  constructor(context: ControllerContext, owned: OwnedPods<Job>) {
    this.#context = context;
    this.#owned = owned;
  }

  forget(key: string): void {
    this.#failures.delete(key);
  }

  async run(job: Job, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const key = keyOf(job);
    const nowMs = this.#context.clock.nowMs();
    const claimed = await this.#owned.claim(job, signal);
    const plan = planJob({ job, pods: claimed, nowMs, failures: this.#failures.get(key) ?? NO_FAILURES });
    const failure = await this.#act(job, plan, signal);
    const created = failure === undefined ? plan.create.length : 0;
    const done = { created, deleted: [...plan.withdraw, ...plan.end] };
    const { status, release } = openStatus(job, claimed, { plan, done, nowMs });
    const opened = await this.#write(job, job, status, signal);
    this.#failures.set(key, plan.failures);
    for (const pod of release) await this.#release(job, pod, signal);
    const released = new Set(release.map(({ metadata }) => metadata?.uid ?? ''));
    const tracked = claimed.map(({ metadata }) => metadata?.uid ?? '').filter((uid) => !released.has(uid));
    const settled = settledStatus(status, new Set(tracked));
    const final = finalStatus(settled, plan.target, nowMs);
    await this.#write(job, opened, final ?? settled, signal);
    if (final !== undefined) this.#tellEnd({ ...job, status: final });
    if (plan.againInMs !== undefined) queue.addAfter(key, plan.againInMs);
    if (failure !== undefined) throw failure;
  }

  async #act(job: Job, plan: JobPlan, signal: AbortSignal): Promise<Error | undefined> {
    const owned = this.#owned;
    await Promise.all(
      plan.withdraw.map(async (pod) => {
        await this.#release(job, pod, signal);
        await owned.delete(job, pod, signal);
      }),
    );
    await Promise.all(plan.end.map(async (pod) => owned.delete(job, pod, signal)));
    const wanted = plan.create.map(({ index, predecessor }) =>
      jobPod(job, owned.referenceFrom(job), index, predecessor),
    );
    return createPods(owned, job, wanted, signal);
  }

  async #release(job: Job, pod: Pod, signal: AbortSignal): Promise<void> {
    const written = await releasePod(this.#context.client, pod, signal);
    if (written !== undefined) this.#owned.wrote(job, written, this.#owned.pods);
  }

  /** Writes a status that differs. Gives the Job as it is then. */
  async #write(job: Job, present: Job, status: JobStatus, signal: AbortSignal): Promise<Job> {
    const zeros = { active: 0, ready: 0, terminating: 0, succeeded: 0, failed: 0, uncountedTerminatedPods: {} };
    if (isDeepStrictEqual({ ...zeros, ...present.status }, { ...zeros, ...status })) return present;
    const written = await this.#owned.writeStatus(present, status, signal);
    const suspended = (one: Job): string | undefined =>
      one.status?.conditions?.find(({ type }) => type === 'Suspended')?.status;
    if (present === job && suspended(job) !== suspended(written)) {
      const isSuspended = suspended(written) === 'True';
      this.#owned.record(
        job,
        'Normal',
        isSuspended ? 'Suspended' : 'Resumed',
        `Job ${isSuspended ? 'suspended' : 'resumed'}`,
      );
    }
    return written;
  }

  #tellEnd(job: Job): void {
    const end = endOf(job);
    const { completions } = job.spec ?? {};
    if (end?.type === 'Failed') return this.#owned.record(job, 'Warning', end.reason ?? '', end.message ?? '');
    if (completions !== undefined && (job.status?.succeeded ?? 0) > completions) {
      const message = 'Too many succeeded pods running after completion count reached';
      this.#owned.record(job, 'Warning', 'TooManySucceededPods', message);
    }
    this.#owned.record(job, 'Normal', 'Completed', 'Job completed');
  }
}
