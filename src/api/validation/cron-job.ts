import { parseCronSchedule } from '../cron-schedule.ts';
import { errorText } from '../error-text.ts';
import type { FieldError } from '../field-error.ts';
import { invalid, notSupported, required } from '../field-error.ts';
import type { CronJob } from '../objects.ts';
import { zoneOffset } from '../time-zone.ts';
import { validateJobSpec } from './job.ts';
import { countsNotNegative } from './numbers.ts';

/** A Job is named after its CronJob and the minute. */
const NAME_MAX = 52;
const COUNTS = ['startingDeadlineSeconds', 'successfulJobsHistoryLimit', 'failedJobsHistoryLimit'];
const POLICIES = ['Allow', 'Forbid', 'Replace'];

/** A CronJob, apart from its metadata (pkg/apis/batch/validation, validateCronJobSpec). */
export function validateCronJob({ spec }: CronJob): FieldError[] {
  if (spec === undefined) return [required('spec.schedule')];
  const { schedule, timeZone, concurrencyPolicy: policy = 'Allow', jobTemplate } = spec;
  const errors = [
    ...validateSchedule(schedule ?? ''),
    ...countsNotNegative(spec, COUNTS, 'spec'),
    ...(timeZone === undefined ? [] : validateTimeZone(timeZone)),
  ];
  if (!POLICIES.includes(policy)) errors.push(notSupported('spec.concurrencyPolicy', policy, POLICIES));
  const at = 'spec.jobTemplate.spec';
  const job = jobTemplate?.spec;
  if (job === undefined) return [...errors, required(`${at}.template.spec.containers`)];
  errors.push(...validateJobSpec(job, at));
  if (job.selector !== undefined)
    errors.push(invalid(`${at}.selector`, job.selector, '`selector` will be auto-generated'));
  if (job.manualSelector === true)
    errors.push(notSupported(`${at}.manualSelector`, job.manualSelector, ['nil', 'false'], 'given'));
  return errors;
}

/** The names of older CronJobs may be longer: they can still be changed and deleted. */
export function validateNewCronJob({ metadata: { name = '' } = {} }: CronJob): FieldError[] {
  return name.length > NAME_MAX ? [invalid('metadata.name', name, `must be no more than ${NAME_MAX} characters`)] : [];
}

function validateSchedule(schedule: string): FieldError[] {
  const at = 'spec.schedule';
  if (schedule === '') return [required(at)];
  const errors: FieldError[] = [];
  try {
    parseCronSchedule(schedule);
  } catch (error) {
    errors.push(invalid(at, schedule, errorText(error)));
  }
  if (schedule.includes('TZ'))
    errors.push(invalid(at, schedule, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead'));
  return errors;
}

/** Names as the IANA's, without a way out of their folder. */
function validateTimeZone(zone: string): FieldError[] {
  const at = 'spec.timeZone';
  if (zone === '') return [invalid(at, zone, 'timeZone must be nil or non-empty string')];
  const isName = zone.split('/').every((part) => /^(?!\.\.?$)[A-Za-z._0-9+][A-Za-z._0-9+-]{0,13}$/.test(part));
  const unknown = [invalid(at, zone, `unknown time zone ${zone}`)];
  if (!isName) return unknown;
  if (zone.toLowerCase() === 'local')
    return [invalid(at, zone, 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones')];
  try {
    zoneOffset(zone);
    return [];
  } catch {
    return unknown;
  }
}
