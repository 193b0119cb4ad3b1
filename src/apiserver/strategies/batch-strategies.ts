import type { CronJob, Job, UnknownObject } from '../../api/objects.ts';
import { validateCronJob, validateNewCronJob } from '../../api/validation/cron-job.ts';
import { validateJob, validateJobStatusUpdate, validateJobUpdate } from '../../api/validation/job.ts';
import type { Strategy } from '../registry/strategy.ts';

const UID_LABEL = 'batch.kubernetes.io/controller-uid';

/** Jobs (pkg/registry/batch/job). A Job's pods are told from all others by its uid, unless its user selects them. */
export const jobStrategy: Strategy = {
  orphansByDefault: true,
  prepareForCreate(object) {
    const { metadata = {}, spec } = object as Job;
    if (spec?.template === undefined) return;
    const { name = '', uid = '' } = metadata;
    const hasOwnLabels = metadata.labels !== undefined && metadata.labels !== spec.template.metadata?.labels;
    if (spec.manualSelector !== true) {
      const labels = {
        'job-name': name,
        'batch.kubernetes.io/job-name': name,
        'controller-uid': uid,
        [UID_LABEL]: uid,
      };
      spec.template.metadata = { ...spec.template.metadata, labels: { ...labels, ...spec.template.metadata?.labels } };
      spec.selector = { ...spec.selector, matchLabels: { [UID_LABEL]: uid, ...spec.selector?.matchLabels } };
    }
    if (!hasOwnLabels && spec.template.metadata?.labels !== undefined)
      metadata.labels = { ...spec.template.metadata.labels };
  },
  validate: (object) => (isNew(object) ? validateJob(object as Job) : []),
  validateUpdate: (object, old) => validateJobUpdate(object as Job, old as Job),
  selectableField: (object, path) =>
    path === 'status.successful' ? String((object as Job).status?.succeeded ?? 0) : undefined,
  subresources: {
    status: { type: 'update', validateUpdate: (object, old) => validateJobStatusUpdate(object as Job, old as Job) },
  },
};

/** CronJobs (pkg/registry/batch/cronjob). */
export const cronJobStrategy: Strategy = {
  validate(object) {
    const cronJob = object as unknown as CronJob;
    return [...validateCronJob(cronJob), ...(isNew(object) ? validateNewCronJob(cronJob) : [])];
  },
};

function isNew({ metadata }: UnknownObject): boolean {
  return !metadata?.resourceVersion;
}
