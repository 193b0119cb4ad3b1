import type { DeviceTaintRule, ResourceClaim, ResourceSlice, RuntimeClass } from '../../objects.ts';
import type { Column } from '../kind.ts';
import { AGE, column, NAME } from './column.ts';
import { humanDuration } from './human-duration.ts';

/** Kinds by which pods ask for more than a processor and memory. */

export const RUNTIME_CLASS_COLUMNS: readonly Column[] = [
  NAME,
  column<RuntimeClass>('Handler', 'What the container runtime calls it.', ({ handler }) => handler),
  AGE,
];

/** Columns of DeviceClasses and ResourceClaimTemplates. */
export const NAME_AND_AGE: readonly Column[] = [NAME, AGE];

function claimState({ metadata, status }: ResourceClaim): string {
  const isDeleted = metadata?.deletionTimestamp !== undefined;
  const states = isDeleted ? ['deleted'] : [];
  if (status?.allocation === undefined) return isDeleted ? 'deleted' : 'pending';
  states.push('allocated');
  if ((status.reservedFor ?? []).length > 0) states.push('reserved');
  return states.join(',');
}

export const RESOURCE_CLAIM_COLUMNS: readonly Column[] = [
  NAME,
  column<ResourceClaim>('State', 'How far it is.', claimState),
  AGE,
];

export const RESOURCE_SLICE_COLUMNS: readonly Column[] = [
  NAME,
  column<ResourceSlice>('Node', 'The node that has the devices.', ({ spec }) => spec?.nodeName ?? ''),
  column<ResourceSlice>('Driver', 'Whose devices they are.', ({ spec }) => spec?.driver ?? ''),
  column<ResourceSlice>('Pool', 'The pool that they are in.', ({ spec }) => spec?.pool.name ?? ''),
  AGE,
];

export const DEVICE_TAINT_RULE_COLUMNS: readonly Column[] = [
  NAME,
  column<DeviceTaintRule>('Key', "The taint's key.", ({ spec }) => spec.taint.key),
  column<DeviceTaintRule>('Value', "The taint's value.", ({ spec }) => spec.taint.value ?? ''),
  column<DeviceTaintRule>('Effect', "The taint's effect.", ({ spec }) => spec.taint.effect),
  column<DeviceTaintRule>('TimeAdded', 'Time since the taint was added.', ({ spec: { taint } }, nowMs) =>
    taint.timeAdded === undefined ? '' : humanDuration(nowMs - Date.parse(taint.timeAdded)),
  ),
  AGE,
];
