import { forbiddenField, invalidObject } from '../../api/field-error.ts';
import type {
  DeviceClass,
  DeviceTaintRule,
  Namespace,
  ResourceClaim,
  ResourceClaimTemplate,
  ResourceSlice,
  UnknownObject,
} from '../../api/objects.ts';
import {
  adminAccessIn,
  validateClaimOfDevices,
  validateClaimOfDevicesStatus,
  validateDeviceClass,
} from '../../api/validation/devices.ts';
import { immutable, validateTemplateMeta } from '../../api/validation/object-meta.ts';
import type { Strategy, StrategyContext } from '../registry/strategy.ts';
import {
  validateDeviceTaintRule,
  validateResourceSlice,
  validateResourceSliceUpdate,
} from '../../api/validation/resource-slice.ts';
import { rfc3339 } from '../../api/time.ts';
import { atMost } from '../../api/validation/checks.ts';
import { validateStatusConditions } from '../../api/validation/conditions.ts';

const ADMIN_ACCESS = 'resource.kubernetes.io/admin-access';

/** Devices that others use are for namespaces that an administrator has marked (KEP-5018). @throws StatusError Invalid */
async function checkAdminAccess(fields: readonly string[], context: StrategyContext): Promise<void> {
  if (fields.length === 0) return;
  const { kind, name, namespace, registry } = context;
  const { metadata } = await registry.get<Namespace>('namespaces', '', namespace);
  if (metadata?.labels?.[ADMIN_ACCESS] === 'true') return;
  const why = `admin access to devices requires the \`${ADMIN_ACCESS}: true\` label on the containing namespace`;
  const errors = fields.map((field) => forbiddenField(field, why));
  throw invalidObject(`${kind.kind}.${kind.group}`, name, errors);
}

/** ResourceClaims (pkg/registry/resource/resourceclaim): what is asked for stays as it is. */
export const resourceClaimStrategy: Strategy = {
  prepareForCreate: async (object, context) =>
    checkAdminAccess(adminAccessIn((object as unknown as ResourceClaim).spec, 'spec'), context),
  validate: (object) => validateClaimOfDevices((object as unknown as ResourceClaim).spec, 'spec'),
  validateUpdate: (object, old) =>
    immutable('spec', (object as unknown as ResourceClaim).spec, (old as unknown as ResourceClaim).spec),
  subresources: {
    status: {
      type: 'update',
      validateUpdate: (object, old) =>
        validateClaimOfDevicesStatus(object as unknown as ResourceClaim, old as unknown as ResourceClaim),
    },
  },
};

/** Templates of ResourceClaims. */
export const resourceClaimTemplateStrategy: Strategy = {
  prepareForCreate: async (object, context) =>
    checkAdminAccess(adminAccessIn((object as unknown as ResourceClaimTemplate).spec.spec, 'spec.spec'), context),
  validate(object) {
    const { metadata, spec } = (object as unknown as ResourceClaimTemplate).spec;
    return [...validateTemplateMeta(metadata, 'spec.metadata'), ...validateClaimOfDevices(spec, 'spec.spec')];
  },
  validateUpdate: (object, old) =>
    immutable(
      'spec',
      (object as unknown as ResourceClaimTemplate).spec,
      (old as unknown as ResourceClaimTemplate).spec,
    ),
};

/** DeviceClasses. */
export const deviceClassStrategy: Strategy = {
  validate: (object) => validateDeviceClass(object as unknown as DeviceClass),
};

/** ResourceSlices, which drivers write. */
export const resourceSliceStrategy: Strategy = {
  prepareForCreate: dateTaints,
  prepareForUpdate: (object, _old, context) => dateTaints(object, context),
  validate: (object) => validateResourceSlice(object as unknown as ResourceSlice),
  validateUpdate: (object, old) =>
    validateResourceSliceUpdate(object as unknown as ResourceSlice, old as unknown as ResourceSlice),
};

/** DeviceTaintRules. Tolerations count from `timeAdded`, so a new effect gets a new time. */
export const deviceTaintRuleStrategy: Strategy = {
  allowUnconditionalUpdate: false,
  prepareForCreate(object, { nowMs }) {
    (object as unknown as DeviceTaintRule).spec.taint.timeAdded ??= rfc3339(nowMs);
  },
  prepareForUpdate(object, old, { nowMs }) {
    const { taint } = (object as unknown as DeviceTaintRule).spec;
    const before = (old as unknown as DeviceTaintRule).spec.taint;
    taint.timeAdded ??= before.timeAdded ?? rfc3339(nowMs);
    if (taint.effect !== before.effect && taint.timeAdded === before.timeAdded) taint.timeAdded = rfc3339(nowMs);
  },
  validate: (object) => validateDeviceTaintRule(object as unknown as DeviceTaintRule),
  subresources: {
    status: {
      type: 'update',
      validateUpdate(object) {
        const conditions = (object as unknown as DeviceTaintRule).status?.conditions;
        return [...validateStatusConditions(conditions), ...atMost('status.conditions', conditions, 8)];
      },
    },
  },
};

function dateTaints(object: UnknownObject, { nowMs }: StrategyContext): void {
  for (const { taints = [] } of (object as unknown as ResourceSlice).spec.devices ?? [])
    for (const taint of taints) taint.timeAdded ??= rfc3339(nowMs);
}
