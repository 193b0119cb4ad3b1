import { isDeepStrictEqual } from 'node:util';
import { errorText } from '../../api/error-text.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { CronJob, Job, ObjectReference } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import type { Informer } from '../../client/informer.ts';
import { cronJobs, jobs } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { type ControllerContext, type CreateController, queuedController, queueEach } from '../controller.ts';
import { byControllerUid, controllerRefTo } from './controller-ref.ts';
import { activeJobs, isJobOf, jobOfRun, type Note, planRun, surplusJobs } from './cron-job-plan.ts';
import { OwnObjects } from '../own-objects.ts';

const API_VERSION = 'batch/v1';
/** Longest wait in one piece: a board without a clock of its own may learn at any moment that it is hours later. */
const WAIT_MAX_MS = 30_000;

/** Makes a Job whenever a CronJob's schedule says so. */
export const createCronJobController: CreateController = (context) => {
  const recorder = context.recorder('cronjob-controller');
  const sync = new CronJobSync(context, recorder);
  const controller = queuedController({
    name: 'cronjob',
    context,
    workers: 5,
    needs: [sync.own.objects, sync.jobs],
    connect: (queue) => {
      queueEach(sync.own.objects, queue);
      sync.jobs.onChange((before, now) => {
        const job = now ?? before;
        const owner = job === undefined ? undefined : controllerRefOf(job);
        if (owner?.kind === 'CronJob') queue.add(`${job?.metadata?.namespace}/${owner.name}`);
      });
    },
    reconcile: async (key, signal, queue) => sync.run(key, signal, queue),
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};

class CronJobSync {
  readonly own: OwnObjects<CronJob>;
  readonly jobs: Informer<Job>;
  readonly #context: ControllerContext;

  constructor(context: ControllerContext, recorder: EventRecorder) {
    this.#context = context;
    this.own = new OwnObjects(context, recorder, cronJobs);
    this.jobs = context.informers.of(jobs, { controller: byControllerUid });
  }

  async run(key: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const cronJob = this.own.next(key, queue);
    if (cronJob === undefined) return;
    const owned = this.jobs.lister.byIndex('controller', cronJob.metadata?.uid ?? '');
    const surplus = surplusJobs(cronJob, owned);
    for (const job of surplus) await this.#delete(cronJob, job, signal);
    const seen = activeJobs(cronJob, owned);
    const nowMs = this.#context.clock.nowMs();
    const run = planRun(cronJob, seen.active, nowMs);
    for (const note of [...seen.notes, ...run.notes]) this.#tell(cronJob, note);
    let active = seen.active;
    let { lastScheduleTime } = cronJob.status ?? {};
    if (run.dueMs !== undefined) {
      if (cronJob.spec?.concurrencyPolicy === 'Replace') {
        for (const { uid } of active) {
          const job = owned.find(({ metadata }) => metadata?.uid === uid);
          if (job !== undefined) await this.#delete(cronJob, job, signal);
        }
        active = [];
      }
      const started = await this.#start(cronJob, run.dueMs, signal);
      if (started !== undefined) active = [...active, started];
      lastScheduleTime = rfc3339(run.dueMs);
    }
    await this.#writeStatus(cronJob, { active, lastScheduleTime, lastSuccessfulTime: seen.lastSuccessfulTime }, signal);
    if (run.nextMs !== undefined) queue.addAfter(key, Math.min(run.nextMs - nowMs, WAIT_MAX_MS));
  }

  /** Undefined when somebody else has made a Job of that name. */
  async #start(cronJob: CronJob, dueMs: number, signal: AbortSignal): Promise<ObjectReference | undefined> {
    const wanted = jobOfRun(cronJob, controllerRefTo(cronJob, API_VERSION, 'CronJob'), dueMs);
    const { namespace = '', name = '' } = wanted.metadata ?? {};
    try {
      const job = await this.#context.client.create(jobs, wanted, { signal });
      this.own.wrote(cronJob, job, this.jobs);
      this.#tell(cronJob, { type: 'Normal', reason: 'SuccessfulCreate', message: `Created job ${name}` });
      return referenceTo(job, API_VERSION, 'Job');
    } catch (error) {
      signal.throwIfAborted();
      if (isReason(error, 'AlreadyExists')) {
        // By an earlier sync, whose status did not get through.
        const job = await this.#context.client.get(jobs, namespace, name, { signal });
        return isJobOf(cronJob, job) ? referenceTo(job, API_VERSION, 'Job') : undefined;
      }
      this.#tell(cronJob, {
        type: 'Warning',
        reason: 'FailedCreate',
        message: `Error creating job: ${errorText(error)}`,
      });
      throw error;
    }
  }

  async #delete(cronJob: CronJob, { metadata }: Job, signal: AbortSignal): Promise<void> {
    const { namespace = '', name = '', uid = '' } = metadata ?? {};
    try {
      const options = { propagationPolicy: 'Background', preconditions: { uid }, signal } as const;
      await this.#context.client.delete(jobs, { namespace, name }, options);
      this.#tell(cronJob, { type: 'Normal', reason: 'SuccessfulDelete', message: `Deleted job ${name}` });
    } catch (error) {
      signal.throwIfAborted();
      if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return;
      this.#tell(cronJob, { type: 'Warning', reason: 'FailedDelete', message: `Deleted job: ${errorText(error)}` });
      throw error;
    }
  }

  async #writeStatus(
    cronJob: CronJob,
    { active, lastScheduleTime, lastSuccessfulTime }: CronJobNews,
    signal: AbortSignal,
  ): Promise<void> {
    const status = {
      ...(active.length === 0 ? {} : { active: [...active] }),
      ...(lastScheduleTime === undefined ? {} : { lastScheduleTime }),
      ...(lastSuccessfulTime === undefined ? {} : { lastSuccessfulTime }),
    };
    if (isDeepStrictEqual({ ...cronJob.status }, status)) return;
    await this.own.writeStatus(cronJob, status, signal);
  }

  #tell(cronJob: CronJob, { type, reason, message }: Note): void {
    this.own.record(cronJob, type, reason, message);
  }
}

interface CronJobNews {
  readonly active: readonly ObjectReference[];
  readonly lastScheduleTime: string | undefined;
  readonly lastSuccessfulTime: string | undefined;
}
