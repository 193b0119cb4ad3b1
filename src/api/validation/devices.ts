import { deviceSelectorError } from '../cel/device-selector.ts';
import { forbiddenField, invalid, notSupported, required, tooLong, type FieldError } from '../field-error.ts';
import type { DeviceClass, DeviceSubRequest, ResourceClaim } from '../objects.ts';
import { dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from './names.ts';
import { duplicates, immutable } from './object-meta.ts';
import { atMost, each, needed, oneOf, unique, wellFormed, when } from './checks.ts';
import { attributeName, DEVICE_EFFECTS } from './resource-slice.ts';
import { validateDriverName } from './volume-plugins.ts';
import { isExtended } from './resources.ts';
import { isFields } from '../patch/safe-keys.ts';

type Devices = NonNullable<ResourceClaim['spec']['devices']>;
type Request = NonNullable<Devices['requests']>[number];

/** Sizes of resource/v1. */
const REQUESTS_MAX = 32;
const ALTERNATIVES_MAX = 8;
const SELECTORS_MAX = 32;
const RESERVED_MAX = 256;
const EXPRESSION_BYTES_MAX = 10 * 1024;
const MODES = ['All', 'ExactCount'];
const ONE_OF = 'exactly one of `exactly` or `firstAvailable` is required';
const NO_REQUEST =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

/** What a ResourceClaim, or a template of them, asks for (pkg/apis/resource/validation, validateResourceClaimSpec). */
export function validateClaimOfDevices({ devices = {} }: ResourceClaim['spec'], path: string): FieldError[] {
  const { requests = [], constraints = [], config = [] } = devices;
  const at = `${path}.devices`;
  const names = new Set(requests.flatMap(namesOf));
  const refs = (given: readonly string[] | undefined, where: string): FieldError[] => [
    ...each(`${where}.requests`, given, (name, here) => when(!names.has(name), () => invalid(here, name, NO_REQUEST))),
    ...unique(`${where}.requests`, given),
  ];
  return [
    ...atMost(`${at}.requests`, requests, REQUESTS_MAX),
    ...duplicates(
      requests.map(({ name }) => name),
      (i) => `${at}.requests[${i}]`,
    ),
    ...requests.flatMap((request, i) => validateRequest(request, `${at}.requests[${i}]`)),
    ...constraints.flatMap((constraint, i) => {
      const where = `${at}.constraints[${i}]`;
      const attribute = constraint.matchAttribute ?? constraint.distinctAttribute;
      return [...refs(constraint.requests, where), ...needed(`${where}.matchAttribute`, attribute, fullAttributeName)];
    }),
    ...each(`${at}.config`, config, (one, here) => [...refs(one.requests, here), ...validateOpaque(one, here)]),
  ];
}

/** A claim's status: who uses its devices, and that these stay the same (validateResourceClaimStatusUpdate). */
export function validateClaimOfDevicesStatus(now: ResourceClaim, old: ResourceClaim): FieldError[] {
  const { allocation, reservedFor = [] } = now.status ?? {};
  const before = old.status?.allocation;
  const errors = [
    ...atMost('status.reservedFor', reservedFor, RESERVED_MAX),
    ...duplicates(
      reservedFor.map(({ uid }) => uid),
      (i) => `status.reservedFor[${i}]`,
    ),
  ];
  for (const [i, consumer] of reservedFor.entries())
    for (const field of ['resource', 'name', 'uid'] as const)
      if (!consumer[field]) errors.push(required(`status.reservedFor[${i}].${field}`));
  if (reservedFor.length > 0 && allocation === undefined)
    errors.push(forbiddenField('status.reservedFor', 'may not be specified when `allocated` is not set'));
  if (allocation !== undefined && before !== undefined)
    errors.push(...immutable('status.allocation', allocation, before));
  return errors;
}

/** A DeviceClass, apart from its metadata. */
export function validateDeviceClass({ spec }: DeviceClass): FieldError[] {
  const isName = (name: string): boolean => isExtended(name) && qualifiedName(`requests.${name}`).length === 0;
  return [
    ...validateSelectors(spec.selectors, 'spec.selectors'),
    ...each('spec.config', spec.config, validateOpaque),
    ...wellFormed('spec.extendedResourceName', spec.extendedResourceName, (name) =>
      isName(name) ? [] : ['must be a valid extended resource name'],
    ),
  ];
}

function validateOpaque({ opaque }: NonNullable<DeviceClass['spec']['config']>[number], at: string): FieldError[] {
  if (opaque === undefined) return [required(`${at}.opaque`)];
  return [
    ...validateDriverName(`${at}.opaque.driver`, opaque.driver),
    ...when(!isFields(opaque.parameters), () => required(`${at}.opaque.parameters`)),
  ];
}

function fullAttributeName(name: string): string[] {
  return name.includes('/')
    ? attributeName(name)
    : ['a fully qualified name must be a domain and a name separated by a slash'];
}

/** Fields that ask for devices which others use. */
export function adminAccessIn({ devices = {} }: ResourceClaim['spec'], path: string): string[] {
  return (devices.requests ?? []).flatMap(({ exactly }, i) =>
    exactly?.adminAccess === true ? [`${path}.devices.requests[${i}].adminAccess`] : [],
  );
}

function namesOf({ name, firstAvailable = [] }: Request): string[] {
  return [name, ...firstAvailable.map((one) => `${name}/${one.name}`)];
}

function validateRequest({ name, exactly, firstAvailable = [] }: Request, path: string): FieldError[] {
  const errors = needed(`${path}.name`, name, dns1123Label);
  if (exactly !== undefined && firstAvailable.length > 0)
    return [...errors, invalid(path, null, `${ONE_OF}, but multiple fields are set`)];
  if (exactly !== undefined) return [...errors, ...validateAsked(exactly, `${path}.exactly`)];
  if (firstAvailable.length === 0) return [...errors, required(path, ONE_OF)];
  return [
    ...errors,
    ...atMost(`${path}.firstAvailable`, firstAvailable, ALTERNATIVES_MAX),
    ...unique(
      `${path}.firstAvailable`,
      firstAvailable.map((one) => one.name),
    ),
    ...firstAvailable.flatMap((one, i) => [
      ...needed(`${path}.firstAvailable[${i}].name`, one.name, dns1123Label),
      ...validateAsked(one, `${path}.firstAvailable[${i}]`),
    ]),
  ];
}

function validateAsked(asked: Omit<DeviceSubRequest, 'name'>, path: string): FieldError[] {
  const { deviceClassName, allocationMode = '', count = 0, selectors } = asked;
  const errors = deviceClassName
    ? dns1123Subdomain(deviceClassName).map((why) => invalid(`${path}.deviceClassName`, deviceClassName, why))
    : [required(`${path}.deviceClassName`)];
  errors.push(...validateSelectors(selectors, `${path}.selectors`));
  errors.push(
    ...each(`${path}.tolerations`, asked.tolerations, ({ key, operator, value, effect }, at) => [
      ...wellFormed(`${at}.key`, key, qualifiedName),
      ...oneOf(`${at}.operator`, operator, ['Equal', 'Exists']),
      ...wellFormed(
        `${at}.value`,
        value,
        operator === 'Exists' ? () => ['must be empty for operator `Exists`'] : labelValue,
      ),
      ...oneOf(`${at}.effect`, effect, DEVICE_EFFECTS),
    ]),
  );
  if (!MODES.includes(allocationMode)) errors.push(notSupported(`${path}.allocationMode`, allocationMode, MODES));
  else if (allocationMode === 'ExactCount' && count <= 0)
    errors.push(invalid(`${path}.count`, count, 'must be greater than zero'));
  else if (allocationMode === 'All' && count !== 0)
    errors.push(invalid(`${path}.count`, count, "must not be specified when allocationMode is 'All'"));
  return errors;
}

function validateSelectors(selectors: DeviceSubRequest['selectors'], path: string): FieldError[] {
  const errors = atMost(path, selectors ?? [], SELECTORS_MAX);
  for (const [i, { cel }] of (selectors ?? []).entries()) {
    const at = `${path}[${i}].cel`;
    if (cel === undefined) {
      errors.push(required(at));
      continue;
    }
    if (Buffer.byteLength(cel.expression) > EXPRESSION_BYTES_MAX) {
      errors.push(tooLong(`${at}.expression`, EXPRESSION_BYTES_MAX));
      continue;
    }
    const wrong = deviceSelectorError(cel.expression);
    if (wrong !== undefined) errors.push(invalid(`${at}.expression`, cel.expression, wrong));
  }
  return errors;
}
