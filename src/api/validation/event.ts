import type { FieldError } from '../field-error.ts';
import { immutable } from './object-meta.ts';
import { invalid, required } from '../field-error.ts';
import type { CoreEvent } from '../objects.ts';
import { qualifiedName, dns1123Subdomain } from './names.ts';
import { wellFormed } from './checks.ts';

const NOTE_CHARACTERS_MAX = 1024;
const NAME_CHARACTERS_MAX = 128;

/**
 * An Event in its stored, core form (pkg/apis/core/validation/events.go). The newer group's rules apply only to events
 * that came through it, which is when they carry an eventTime.
 */
export function validateEvent(event: CoreEvent): FieldError[] {
  const errors: FieldError[] = [];
  const about = event.involvedObject?.namespace ?? '';
  const own = event.metadata?.namespace ?? '';
  if (about === '' ? own !== 'default' && own !== 'kube-system' && own !== '' : about !== own && !event.eventTime)
    errors.push(invalid('involvedObject.namespace', about, 'does not match event.namespace'));
  if (!event.eventTime) return errors;
  if (!event.reportingComponent) errors.push(required('reportingController'));
  else
    errors.push(
      ...qualifiedName(event.reportingComponent).map((why) =>
        invalid('reportingController', event.reportingComponent, why),
      ),
    );
  errors.push(...validateText(event.reportingInstance, 'reportingInstance'));
  errors.push(...validateText(event.action, 'action'));
  errors.push(...validateText(event.reason, 'reason'));
  if ((event.message ?? '').length > NOTE_CHARACTERS_MAX)
    errors.push(invalid('message', '', `can have at most ${NOTE_CHARACTERS_MAX} characters`));
  return errors;
}

/** What an event that is created by the newer group must and may not have besides (ValidateEventCreate). */
export function validateNewEvent({
  eventTime,
  type = '',
  firstTimestamp,
  lastTimestamp,
  count,
  source,
  series,
  metadata,
}: CoreEvent): FieldError[] {
  const unset = 'needs to be unset';
  return [
    ...wellFormed('metadata.name', metadata?.name, dns1123Subdomain),
    ...validateSeries(series),
    ...(eventTime ? [] : [required('eventTime')]),
    ...(type === 'Normal' || type === 'Warning' ? [] : [invalid('type', '', `has invalid value: ${type}`)]),
    ...(firstTimestamp ? [invalid('firstTimestamp', '', unset)] : []),
    ...(lastTimestamp ? [invalid('lastTimestamp', '', unset)] : []),
    ...(count ? [invalid('count', '', unset)] : []),
    ...(source?.component || source?.host ? [invalid('source', '', unset)] : []),
  ];
}

function validateText(text: string | undefined, at: string): FieldError[] {
  if (!text) return [required(at)];
  if (text.length > NAME_CHARACTERS_MAX) return [invalid(at, '', `can have at most ${NAME_CHARACTERS_MAX} characters`)];
  return [];
}

function validateSeries(series: CoreEvent['series']): FieldError[] {
  if (series === undefined) return [];
  return [
    ...((series.count ?? 0) < 2 ? [invalid('series.count', '', 'should be at least 2')] : []),
    ...(series.lastObservedTime ? [] : [required('series.lastObservedTime')]),
  ];
}

const FIXED = [
  'involvedObject',
  'reason',
  'message',
  'source',
  'firstTimestamp',
  'lastTimestamp',
  'count',
  'type',
  'eventTime',
  'action',
  'related',
  'reportingComponent',
  'reportingInstance',
] as const;

/** Through the newer group an event may only be counted on in its series. */
export function validateEventUpdate(now: CoreEvent, old: CoreEvent): FieldError[] {
  return [...validateSeries(now.series), ...FIXED.flatMap((field) => immutable(field, now[field], old[field]))];
}
