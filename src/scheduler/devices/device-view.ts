import { ruleSelects } from '../../api/device-taints.ts';
import type { DeviceClass, DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../api/objects.ts';
import type { Informer, Lister } from '../../client/informer.ts';
import type { InformerSet } from '../../client/informer-set.ts';
import { deviceClasses, deviceTaintRules, resourceClaims, resourceSlices } from '../../client/resources.ts';
import { WrittenCache } from '../../client/written-cache.ts';
import type { DeviceEvent } from '../cluster-event.ts';

/** Informers of everything about devices. */
export interface DeviceInformers {
  readonly claims: Informer<ResourceClaim>;
  readonly classes: Informer<DeviceClass>;
  readonly slices: Informer<ResourceSlice>;
  /** Undefined before an API server older than Kubernetes 1.37. */
  readonly rules: Informer<DeviceTaintRule> | undefined;
}

/** What DynamicResources looks at. Claims show the devices that are promised to pods which are being bound. */
export interface DeviceView {
  readonly claims: WrittenCache<ResourceClaim>;
  readonly classes: Lister<DeviceClass>;
  /** With the taints of DeviceTaintRules on their devices. */
  readonly slices: Pick<Lister<ResourceSlice>, 'list'>;
}

/** To be asked for before the set runs. */
export function deviceInformers(set: InformerSet, hasRules: boolean): DeviceInformers {
  return {
    claims: set.of(resourceClaims),
    classes: set.of(deviceClasses),
    slices: set.of(resourceSlices),
    rules: hasRules ? set.of(deviceTaintRules) : undefined,
  };
}

/** The view of these informers. */
export function deviceView({ claims, classes, slices, rules }: DeviceInformers): DeviceView {
  const list = (): ResourceSlice[] => slices.lister.list().map((slice) => tainted(slice, rules?.lister.list() ?? []));
  return { claims: new WrittenCache(claims), classes: classes.lister, slices: { list } };
}

function tainted(slice: ResourceSlice, rules: readonly DeviceTaintRule[]): ResourceSlice {
  if (rules.length === 0) return slice;
  const { driver, pool, devices = [] } = slice.spec;
  const all = devices.map((device) => {
    const own = rules.filter((rule) => ruleSelects(rule, { driver, pool: pool.name, device: device.name }));
    return own.length === 0
      ? device
      : { ...device, taints: [...(device.taints ?? []), ...own.map(({ spec }) => spec.taint)] };
  });
  return { ...slice, spec: { ...slice.spec, devices: all } };
}

/** Tells of each change that may help pods which wait for devices. Returns how to stop it. */
export function followDevices(
  { claims, classes, slices, rules }: DeviceInformers,
  onEvent: (event: DeviceEvent) => void,
): () => void {
  const stops = [
    claims.onChange((before, now) => {
      const isFreed = before?.status?.allocation !== undefined && now?.status?.allocation === undefined;
      const object = now ?? before;
      if (object !== undefined) onEvent({ resource: 'Devices', kind: 'ResourceClaim', now: object, isFreed });
    }),
    classes.onChange((_before, now) => {
      if (now !== undefined) onEvent({ resource: 'Devices', kind: 'DeviceClass', now, isFreed: false });
    }),
    slices.onChange((_before, now) => {
      if (now !== undefined) onEvent({ resource: 'Devices', kind: 'ResourceSlice', now, isFreed: false });
    }),
    rules?.onChange((before) => {
      if (before !== undefined) onEvent({ resource: 'Devices', kind: 'DeviceTaintRule', now: before, isFreed: true });
    }),
  ];
  return () => stops.forEach((stop) => stop?.());
}
