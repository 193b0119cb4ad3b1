import type { DeviceSubRequest, DeviceTaint, DeviceTaintRule } from './objects.ts';

export type DeviceToleration = NonNullable<DeviceSubRequest['tolerations']>[number];

/** The three names that tell a device from all others. */
export interface DeviceId {
  readonly driver: string;
  readonly pool: string;
  readonly device: string;
}

/** Whether the rule taints the device. A rule without a selector taints none. */
export function ruleSelects({ spec: { deviceSelector } }: DeviceTaintRule, id: DeviceId): boolean {
  if (deviceSelector === undefined) return false;
  const { driver = id.driver, pool = id.pool, device = id.device } = deviceSelector;
  return driver === id.driver && pool === id.pool && device === id.device;
}

/** Whether a request's toleration is about this taint. */
export function toleratesDeviceTaint(toleration: DeviceToleration, taint: DeviceTaint): boolean {
  const { key = '', operator = 'Equal', value = '', effect = taint.effect } = toleration;
  return (
    effect === taint.effect &&
    (key === '' ? operator === 'Exists' : key === taint.key) &&
    (operator === 'Exists' || value === (taint.value ?? ''))
  );
}
