import type { FieldError } from '../field-error.ts';
import { duplicate, forbiddenField, invalid, required } from '../field-error.ts';
import type { LimitRange, LimitRangeItem } from '../objects.ts';
import { canonicalQuantity, compareQuantity, parseNano } from '../quantity.ts';
import { qualifiedName } from './names.ts';
import { isStandardResource, NOT_STANDARD } from './quota.ts';
import { validateResourceName } from './resources.ts';
import { repeatFinder } from '../repeat-finder.ts';

type Quantities = Readonly<Record<string, string | number>>;

const STANDARD_TYPES = ['Pod', 'Container', 'PersistentVolumeClaim'];
const NANO = 1_000_000_000;

/** A LimitRange, apart from its metadata (pkg/apis/core/validation, ValidateLimitRange). */
export function validateLimitRange({ spec }: LimitRange): FieldError[] {
  const isRepeat = repeatFinder();
  const limits = spec?.limits ?? [];
  return limits.flatMap((item, i) => {
    const at = `spec.limits[${i}]`;
    const errors = validateType(item.type ?? '', `${at}.type`);
    if (isRepeat(item.type)) errors.push(duplicate(`${at}.type`, item.type));
    return [...errors, ...validateItem(item, at)];
  });
}

function validateType(type: string, at: string): FieldError[] {
  const errors = qualifiedName(type).map((why) => invalid(at, type, why));
  if (errors.length > 0 || type.includes('/') || STANDARD_TYPES.includes(type)) return errors;
  return [invalid(at, type, 'must be a standard limit type or fully qualified')];
}

function validateItem(item: LimitRangeItem, at: string): FieldError[] {
  const { type, max = {}, min = {}, maxLimitRequestRatio: ratio = {} } = item;
  const isPod = type === 'Pod';
  const defaults = isPod ? {} : (item.default ?? {});
  const requests = isPod ? {} : (item.defaultRequest ?? {});
  const errors: FieldError[] = [];
  if (isPod)
    for (const field of ['default', 'defaultRequest'] as const)
      if (Object.keys(item[field] ?? {}).length > 0)
        errors.push(forbiddenField(`${at}.${field}`, "may not be specified when `type` is 'Pod'"));
  const maps: Record<string, Quantities> = { max, min, default: defaults, defaultRequest: requests };
  for (const [field, map] of Object.entries({ ...maps, maxLimitRequestRatio: ratio }))
    for (const name of Object.keys(map)) {
      const path = `${at}.${field}[${name}]`;
      if (isPod || type === 'Container') errors.push(...validateResourceName(name, path));
      else if (!name.includes('/') && !isStandardResource(name)) errors.push(invalid(path, name, NOT_STANDARD));
    }
  if (type === 'PersistentVolumeClaim' && min['storage'] === undefined && max['storage'] === undefined)
    errors.push(
      required(`${at}.limits`, 'either minimum or maximum storage value is required, but neither was provided'),
    );
  const names = new Set([...Object.values(maps), ratio].flatMap((map) => Object.keys(map)));
  for (const name of names) {
    errors.push(...validateOrder({ max, min, defaults, requests }, name, at));
    errors.push(...validateRatio({ max, min, ratio }, name, at));
  }
  return errors;
}

interface Bounds {
  readonly max: Quantities;
  readonly min: Quantities;
  readonly defaults: Quantities;
  readonly requests: Quantities;
}

/** min <= default request <= default limit <= max. */
function validateOrder({ max, min, defaults, requests }: Bounds, name: string, path: string): FieldError[] {
  const rules: readonly (readonly [Quantities, string, Quantities, string, string, Quantities])[] = [
    [min, 'min value', max, 'max value', 'min', min],
    [min, 'min value', requests, 'default request value', 'defaultRequest', requests],
    [requests, 'default request value', max, 'max value', 'defaultRequest', requests],
    [requests, 'default request value', defaults, 'default limit value', 'defaultRequest', requests],
    [min, 'min value', defaults, 'default value', 'default', min],
    [defaults, 'default value', max, 'max value', 'default', max],
  ];
  return rules.flatMap(([lower, lowerName, upper, upperName, field, shown]) => {
    const [low, high] = [lower[name], upper[name]];
    if (low === undefined || high === undefined || compareQuantity(low, high) <= 0) return [];
    const why = `${lowerName} ${canonicalQuantity(low)} is greater than ${upperName} ${canonicalQuantity(high)}`;
    return [invalid(`${path}.${field}[${name}]`, canonicalQuantity(shown[name] ?? 0), why)];
  });
}

function validateRatio(
  { max, min, ratio }: { readonly max: Quantities; readonly min: Quantities; readonly ratio: Quantities },
  name: string,
  path: string,
): FieldError[] {
  const [most, low, high] = [ratio[name], min[name], max[name]];
  if (most === undefined) return [];
  const at = `${path}.maxLimitRequestRatio[${name}]`;
  const text = canonicalQuantity(most);
  const errors = compareQuantity(most, 1) < 0 ? [invalid(at, text, `ratio ${text} is less than 1`)] : [];
  if (low === undefined || high === undefined) return errors;
  const limit = Number(parseNano(high)) / Number(parseNano(low));
  if (Number(parseNano(most)) / NANO > limit)
    errors.push(invalid(at, text, `ratio ${text} is greater than max/min = ${limit.toFixed(6)}`));
  return errors;
}
