import { forbiddenField, invalid, required, type FieldError } from '../field-error.ts';
import type { DeviceTaint, DeviceTaintRule, ResourceSlice } from '../objects.ts';
import { atMost, each, needed, notLonger, oneOf, unique, wellFormed, when } from './checks.ts';
import { dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from './names.ts';
import { notNegative } from './numbers.ts';
import { immutable } from './object-meta.ts';
import { validateNodeSelector } from './placement.ts';
import { validateDriverName } from './volume-plugins.ts';

type Spec = ResourceSlice['spec'];
type Device = NonNullable<Spec['devices']>[number];
type Place = Pick<Spec, 'nodeName' | 'nodeSelector' | 'allNodes' | 'perDeviceNodeSelection'>;

export const DEVICE_EFFECTS = ['NoExecute', 'NoSchedule', 'None'];
const DEVICES_MAX = 128;
const VALUE_LENGTH_MAX = 64;
const SEMVER = /^(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)(?:-[\dA-Za-z.-]+)?(?:\+[\dA-Za-z.-]+)?$/;

/** A ResourceSlice, apart from its metadata (pkg/apis/resource/validation). */
export function validateResourceSlice({ spec }: ResourceSlice): FieldError[] {
  const { driver, pool, devices, sharedCounters } = spec;
  return [
    ...validateDriverName('spec.driver', driver),
    ...needed('spec.pool.name', pool.name, poolName),
    ...when(pool.resourceSliceCount <= 0, () =>
      invalid('spec.pool.resourceSliceCount', pool.resourceSliceCount, 'must be greater than zero'),
    ),
    ...notNegative(pool.generation, 'spec.pool.generation'),
    ...validatePlace(spec, 'spec', '`nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection`'),
    ...when((spec.nodeSelector?.nodeSelectorTerms?.length ?? 0) > 1, () =>
      invalid(
        'spec.nodeSelector.nodeSelectorTerms',
        spec.nodeSelector?.nodeSelectorTerms,
        'must have exactly one node selector term',
      ),
    ),
    ...when(devices !== undefined && sharedCounters !== undefined, () =>
      invalid('spec', '', 'only one of `sharedCounters` or `devices` is allowed'),
    ),
    ...atMost('spec.devices', devices, DEVICES_MAX),
    ...unique(
      'spec.devices',
      devices?.map(({ name }) => name),
      '.name',
    ),
    ...each('spec.devices', devices, (device, at) => validateDevice(device, spec.perDeviceNodeSelection === true, at)),
    ...unique(
      'spec.sharedCounters',
      sharedCounters?.map(({ name }) => name),
    ),
    ...each('spec.sharedCounters', sharedCounters, ({ name, counters }, at) => [
      ...needed(`${at}.name`, name, dns1123Label),
      ...validateCounters(counters, at),
    ]),
  ];
}

/** Driver, pool and node say whose slice it is. */
export function validateResourceSliceUpdate(now: ResourceSlice, old: ResourceSlice): FieldError[] {
  return [
    ...immutable('spec.nodeName', now.spec.nodeName, old.spec.nodeName),
    ...immutable('spec.driver', now.spec.driver, old.spec.driver),
    ...immutable('spec.pool.name', now.spec.pool.name, old.spec.pool.name),
  ];
}

/** A DeviceTaintRule's spec. */
export function validateDeviceTaintRule({ spec }: DeviceTaintRule): FieldError[] {
  const { driver, pool, device } = spec.deviceSelector ?? {};
  const at = 'spec.deviceSelector';
  return [
    ...(driver === undefined ? [] : validateDriverName(`${at}.driver`, driver)),
    ...wellFormed(`${at}.pool`, pool, poolName),
    ...wellFormed(`${at}.device`, device, dns1123Label),
    ...validateTaint(spec.taint, 'spec.taint'),
  ];
}

function poolName(name: string): string[] {
  return name.length > 253
    ? ['must be no more than 253 characters']
    : name.split('/').flatMap((part) => dns1123Subdomain(part));
}

function validateTaint({ key, value, effect }: DeviceTaint, at: string): FieldError[] {
  return [
    ...wellFormed(`${at}.key`, key, qualifiedName),
    ...wellFormed(`${at}.value`, value, labelValue),
    ...oneOf(`${at}.effect`, effect, DEVICE_EFFECTS),
  ];
}

/** The name of an attribute or capacity: a C identifier, with or without a driver's name and a slash before it. */
export function attributeName(name: string): string[] {
  const slash = name.indexOf('/');
  return [
    ...(slash < 0 ? [] : dns1123Subdomain(name.slice(0, slash).toLowerCase())),
    ...(/^[A-Za-z_]\w{0,31}$/.test(name.slice(slash + 1)) ? [] : ['must be a C identifier of at most 32 characters']),
  ];
}

function validatePlace(place: Place, at: string, fields: string): FieldError[] {
  const { nodeName, nodeSelector, allNodes, perDeviceNodeSelection } = place;
  const count = [nodeName, nodeSelector, allNodes, perDeviceNodeSelection].filter(Boolean).length;
  return [
    ...wellFormed(`${at}.nodeName`, nodeName, dns1123Subdomain),
    ...(nodeSelector === undefined ? [] : validateNodeSelector(nodeSelector, `${at}.nodeSelector`)),
    ...when(count !== 1, () => required(at, `exactly one of ${fields} is required`)),
  ];
}

function validateDevice(device: Device, hasOwnPlace: boolean, at: string): FieldError[] {
  const { attributes = {}, capacity = {}, consumesCounters, nodeName, nodeSelector, allNodes } = device;
  const fields = '`nodeName`, `nodeSelector` and `allNodes`';
  return [
    ...needed(`${at}.name`, device.name, dns1123Label),
    ...Object.entries(attributes).flatMap(([name, value]) =>
      validateAttribute(name, value, `${at}.attributes[${name}]`),
    ),
    ...Object.entries(capacity).flatMap(([name, { requestPolicy }]) => [
      ...wellFormed(`${at}.capacity[${name}]`, name, attributeName),
      ...when(requestPolicy !== undefined && device.allowMultipleAllocations !== true, () =>
        forbiddenField(`${at}.capacity[${name}].requestPolicy`, 'allowMultipleAllocations must be true'),
      ),
    ]),
    ...each(`${at}.taints`, device.taints, validateTaint),
    ...unique(
      `${at}.consumesCounters`,
      consumesCounters?.map(({ counterSet }) => counterSet),
    ),
    ...each(`${at}.consumesCounters`, consumesCounters, ({ counterSet, counters }, here) => [
      ...needed(`${here}.counterSet`, counterSet, dns1123Label),
      ...validateCounters(counters, here),
    ]),
    ...(hasOwnPlace
      ? validatePlace(device, at, fields)
      : when((nodeName ?? nodeSelector ?? allNodes) !== undefined, () =>
          invalid(
            at,
            null,
            `${fields} can only be set if \`perDeviceNodeSelection\` is set to true in the ResourceSlice spec`,
          ),
        )),
    ...validateConditions(device, 'bindingConditions', 'bindingFailureConditions', at),
    ...validateConditions(device, 'bindingFailureConditions', 'bindingConditions', at),
  ];
}

function validateAttribute(name: string, value: NonNullable<Device['attributes']>[string], at: string): FieldError[] {
  return [
    ...wellFormed(at, name, attributeName),
    ...notLonger(`${at}.string`, value.string, VALUE_LENGTH_MAX),
    ...wellFormed(`${at}.version`, value.version, (text) =>
      SEMVER.test(text) ? [] : ['must be a string compatible with semver.org spec 2.0.0'],
    ),
    ...when(Object.keys(value).length !== 1, () => invalid(at, value, 'exactly one value must be specified')),
  ];
}

function validateCounters(counters: object | undefined, at: string): FieldError[] {
  const names = Object.keys(counters ?? {});
  if (names.length === 0) return [required(`${at}.counters`)];
  return names.flatMap((name) => wellFormed(`${at}.counters[${name}]`, name, dns1123Label));
}

type Conditions = 'bindingConditions' | 'bindingFailureConditions';

function validateConditions(device: Device, field: Conditions, other: Conditions, at: string): FieldError[] {
  const path = `${at}.${field}`;
  return [
    ...each(path, device[field], (name, here) => wellFormed(here, name, qualifiedName)),
    ...unique(path, device[field]),
    ...when(device[field] === undefined && device[other] !== undefined, () =>
      invalid(path, null, `${field} are required to use ${other}`),
    ),
  ];
}
