import type { Device, DeviceClass, DeviceSubRequest, ResourceClaim } from '../../api/objects.ts';
import type { Candidate, Pool } from './device-pools.ts';
import { selectsDevice } from '../../api/cel/device-selector.ts';
import { toleratesDeviceTaint } from '../../api/device-taints.ts';

type Claim = ResourceClaim['spec'];
type Request = NonNullable<NonNullable<Claim['devices']>['requests']>[number];
type Taint = NonNullable<Device['taints']>[number];
type Toleration = NonNullable<DeviceSubRequest['tolerations']>[number];

/** One way to satisfy a request, read once. */
export interface Want {
  /** As results and constraints call it: `request` or `request/subrequest`. */
  readonly name: string;
  readonly request: string;
  readonly className: string;
  readonly count: number;
  /** Uses devices that others have, too, to look after them. */
  readonly isAdmin: boolean;
  readonly tolerations: readonly Toleration[];
  /** Those that it could have, whoever has them now. */
  readonly candidates: readonly Candidate[];
  /** It must have all of them. */
  readonly isAll: boolean;
}

/** A device that a request gets. */
export interface Choice {
  readonly want: Want;
  readonly candidate: Candidate;
}

/** What the requests are read by. */
export interface DeviceSources {
  readonly pools: readonly Pool[];
  readonly classOf: (name: string) => DeviceClass | undefined;
}

/** The ways to satisfy a request, the preferred first. @throws Error saying what is wrong with claim or class */
export function wantsOf(claim: ResourceClaim, request: Request, sources: DeviceSources): Want[] {
  const { name, exactly, firstAvailable = [] } = request;
  if (exactly !== undefined) {
    const isAdmin = exactly.adminAccess ?? false;
    return [readWant(claim, { name, request: name, isAdmin }, { ...exactly, name }, sources)];
  }
  return firstAvailable.map((one) =>
    readWant(claim, { name: `${name}/${one.name}`, request: name, isAdmin: false }, one, sources),
  );
}

function readWant(
  claim: ResourceClaim,
  names: Pick<Want, 'name' | 'request' | 'isAdmin'>,
  asked: DeviceSubRequest,
  { pools, classOf }: DeviceSources,
): Want {
  const { deviceClassName: className, allocationMode = 'ExactCount', count = 1, tolerations = [] } = asked;
  const what = `claim ${claim.metadata?.namespace}/${claim.metadata?.name}, request ${names.name}`;
  const deviceClass = classOf(className);
  if (deviceClass === undefined) throw new Error(`${what}: device class ${className} does not exist`);
  const isAll = allocationMode === 'All';
  const faulty = isAll ? pools.find(({ fault }) => fault !== undefined) : undefined;
  if (faulty !== undefined)
    throw new Error(`${what}: asks for all devices, but resource pool ${faulty.name} is currently ${faulty.fault}`);
  const ofClass = (deviceClass.spec.selectors ?? []).map(({ cel }) => cel?.expression ?? '');
  const own = (asked.selectors ?? []).map(({ cel }) => cel?.expression ?? '');
  const fits = ({ driver, device }: Candidate): boolean =>
    isUsual(device) &&
    [...ofClass, ...own].every((expression) => selectsDevice(expression, driver, device)) &&
    (device.taints ?? []).every((taint) => isTolerated(taint, tolerations));
  const candidates = pools.flatMap(({ devices }) => devices).filter(fits);
  return { ...names, className, tolerations, candidates, isAll, count: isAll ? candidates.length : count };
}

/** Devices that share counters with others, or are made ready after they are chosen, are not given out. */
function isUsual({ consumesCounters = [], bindingConditions = [] }: Device): boolean {
  return consumesCounters.length === 0 && bindingConditions.length === 0;
}

function isTolerated(taint: Taint, tolerations: readonly Toleration[]): boolean {
  if (taint.effect !== 'NoSchedule' && taint.effect !== 'NoExecute') return true;
  return tolerations.some((one) => toleratesDeviceTaint(one, taint));
}
