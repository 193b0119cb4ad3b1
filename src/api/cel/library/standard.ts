import { compare, isEqual } from '../compare.ts';
import {
  COMPARISON,
  CONCATENATION,
  type Cost,
  fixed,
  LIST_CONCATENATION,
  matching,
  MEMBERSHIP,
  SEARCH,
  traversal,
} from '../cost.ts';
import type { Row } from '../function.ts';
import { compileRegex, PatternBudgetError } from '../../regex.ts';
import { errorText } from '../../error-text.ts';
import {
  type CelList,
  CelMap,
  type Duration,
  EntryMap,
  Failure,
  mapKey,
  sizeOf,
  type Timestamp,
  TypeValue,
  typeOfValue,
  Uint,
  type Value,
} from '../value.ts';
import { formatDouble, int, UINT_MAX } from './number.ts';
import { moment, span } from './time.ts';

const DIVIDED = new Failure('division by zero');
const MODULO = new Failure('modulus by zero');
const OVERFLOW = new Failure('unsigned integer overflow');

function uint(value: bigint): Value {
  return value >= 0n && value <= UINT_MAX ? new Uint(value) : OVERFLOW;
}

/** The rows of an operator on two numbers of one type. */
function arithmetic(
  name: string,
  ints: (a: bigint, b: bigint) => Value,
  doubles?: (a: number, b: number) => number,
): Row[] {
  const uints = (a: Uint, b: Uint): Value => {
    const result = ints(a.value, b.value);
    return typeof result === 'bigint' ? uint(result) : result;
  };
  return [
    [`${name}(int, int): int`, (a: bigint, b: bigint) => withinInt(ints(a, b))],
    [`${name}(uint, uint): uint`, uints],
    ...(doubles === undefined ? [] : [[`${name}(double, double): double`, doubles] as Row]),
  ];
}

function withinInt(value: Value): Value {
  return typeof value === 'bigint' ? int(value) : value;
}

const ORDERED = ['bool', 'string', 'bytes', 'timestamp', 'duration'] as const;
const NUMBERS = ['int', 'uint', 'double'] as const;

function ordering(name: string, holds: (order: number) => boolean): Row[] {
  const call = (a: Value, b: Value): Value => {
    const order = compare(a, b);
    return order !== undefined && holds(order);
  };
  return [
    ...ORDERED.map((type): Row => [
      `${name}(${type}, ${type}): bool`,
      call,
      ...((type === 'string' || type === 'bytes' ? [COMPARISON] : []) as [Cost?]),
    ]),
    ...NUMBERS.flatMap((a) => NUMBERS.map((b): Row => [`${name}(${a}, ${b}): bool`, call])),
  ];
}

const SIZED = ['string', 'bytes', 'list(A)', 'map(A, B)'] as const;

function size(value: Value): Value {
  return BigInt(sizeOf(value));
}

function index(list: CelList, at: Value): Value {
  const position = at instanceof Uint ? at.value : at;
  const whole = typeof position === 'bigint' || Number.isInteger(position) ? Number(position) : Number.NaN;
  if (Number.isNaN(whole)) return new Failure(`unsupported index type '${typeOfValue(at).name}' in list`);
  return whole >= 0 && whole < list.size ? list.at(whole) : new Failure(`index out of bounds: ${whole}`);
}

/** A map with more entries; only folds call it. */
function insert(map: CelMap, keyOrMap: Value, value?: Value): Value {
  const added: readonly (readonly [Value, Value])[] =
    value === undefined && keyOrMap instanceof CelMap
      ? [...keyOrMap.keys()].map((key) => [key, keyOrMap.get(key) ?? null] as const)
      : [[keyOrMap, value ?? null]];
  return EntryMap.from(map).with(added);
}

function toInt(value: number | string): Value {
  if (typeof value === 'number') {
    const isInside = value > -(2 ** 63) && value < 2 ** 63;
    return isInside ? BigInt(Math.trunc(value)) : new Failure('integer overflow');
  }
  return /^[+-]?\d+$/.test(value)
    ? int(BigInt(value))
    : new Failure(`strconv.ParseInt: parsing ${JSON.stringify(value)}: invalid syntax`);
}

function toUint(value: number | string | bigint): Value {
  if (typeof value === 'bigint') return uint(value);
  if (typeof value === 'number') return value >= 0 && value < 2 ** 64 ? uint(BigInt(Math.trunc(value))) : OVERFLOW;
  return /^\d+$/.test(value)
    ? uint(BigInt(value))
    : new Failure(`strconv.ParseUint: parsing ${JSON.stringify(value)}: invalid syntax`);
}

function toDouble(text: string): Value {
  const value = Number(text.replace(/^([+-]?)Inf$/, '$1Infinity'));
  const isNumber = text.trim() === text && text !== '' && (text === 'NaN' || !Number.isNaN(value));
  return isNumber ? value : new Failure(`strconv.ParseFloat: parsing ${JSON.stringify(text)}: invalid syntax`);
}

const BOOLS: Readonly<Record<string, boolean>> = Object.fromEntries([
  ...['1', 't', 'T', 'true', 'TRUE', 'True'].map((text) => [text, true] as const),
  ...['0', 'f', 'F', 'false', 'FALSE', 'False'].map((text) => [text, false] as const),
]);

function toText(bytes: Uint8Array): Value {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new Failure('invalid UTF-8 in bytes, cannot convert to string');
  }
}

/** Go's regular expression; a wrong one is a failure of the call. */
function matches(text: string, pattern: string): Value {
  try {
    return compileRegex(pattern).test(text);
  } catch (error) {
    if (error instanceof PatternBudgetError) throw error;
    return new Failure(errorText(error));
  }
}

/** Only the operands that are evaluated cost something. */
const FREE: Cost = { actual: () => 0, estimate: () => ({ cost: fixed(0) }) };

/** The functions and operators of the language itself (cel-spec doc/langdef.md). */
export const STANDARD: readonly Row[] = [
  ['_?_:_(bool, A, A): A', undefined, FREE],
  ['_&&_(bool, bool): bool', undefined, FREE],
  ['_||_(bool, bool): bool', undefined, FREE],
  ['!_(bool): bool', (value: boolean) => !value],
  ['@not_strictly_false(bool): bool', undefined],
  ['_==_(A, A): bool', isEqual, COMPARISON],
  ['_!=_(A, A): bool', (a: Value, b: Value) => !isEqual(a, b), COMPARISON],
  ...ordering('_<_', (order) => order < 0),
  ...ordering('_<=_', (order) => order <= 0),
  ...ordering('_>_', (order) => order > 0),
  ...ordering('_>=_', (order) => order >= 0),
  ...arithmetic(
    '_+_',
    (a, b) => a + b,
    (a, b) => a + b,
  ),
  ...arithmetic(
    '_-_',
    (a, b) => a - b,
    (a, b) => a - b,
  ),
  ...arithmetic(
    '_*_',
    (a, b) => a * b,
    (a, b) => a * b,
  ),
  ...arithmetic(
    '_/_',
    (a, b) => (b === 0n ? DIVIDED : a / b),
    (a, b) => a / b,
  ),
  ...arithmetic('_%_', (a, b) => (b === 0n ? MODULO : a % b)),
  ['_+_(string, string): string', (a: string, b: string) => a + b, CONCATENATION],
  ['_+_(bytes, bytes): bytes', (a: Uint8Array, b: Uint8Array) => new Uint8Array(Buffer.concat([a, b])), CONCATENATION],
  ['_+_(list(A), list(A)): list(A)', (a: CelList, b: CelList) => a.concat(b), LIST_CONCATENATION],
  ['_+_(timestamp, duration): timestamp', (a: Timestamp, b: Duration) => moment(a.nanos + b.nanos)],
  ['_+_(duration, timestamp): timestamp', (a: Duration, b: Timestamp) => moment(a.nanos + b.nanos)],
  ['_+_(duration, duration): duration', (a: Duration, b: Duration) => span(a.nanos + b.nanos)],
  ['_-_(timestamp, timestamp): duration', (a: Timestamp, b: Timestamp) => span(a.nanos - b.nanos)],
  ['_-_(timestamp, duration): timestamp', (a: Timestamp, b: Duration) => moment(a.nanos - b.nanos)],
  ['_-_(duration, duration): duration', (a: Duration, b: Duration) => span(a.nanos - b.nanos)],
  ['-_(int): int', (a: bigint) => int(-a)],
  ['-_(double): double', (a: number) => -a],
  ['_[_](list(A), int): A', index],
  [
    '_[_](map(A, B), A): B',
    (map: CelMap, key: Value) => {
      const value = map.get(key);
      return value === undefined ? new Failure(`no such key: ${mapKey(key)?.slice(1) ?? ''}`) : value;
    },
  ],
  [
    '@in(A, list(A)): bool',
    (item: Value, list: CelList) => {
      for (const one of list) if (isEqual(one, item)) return true;
      return false;
    },
    MEMBERSHIP,
  ],
  ['@in(A, map(A, B)): bool', (key: Value, map: CelMap) => map.has(key)],
  ['cel.@mapInsert(map(A, B), A, B): map(A, B)', insert],
  ['cel.@mapInsert(map(A, B), map(A, B)): map(A, B)', insert],
  ...SIZED.flatMap((type): Row[] => [
    [`size(${type}): int`, size],
    [`(${type}).size(): int`, size],
  ]),
  ['(string).contains(string): bool', (text: string, part: string) => text.includes(part), SEARCH],
  ['(string).startsWith(string): bool', (text: string, part: string) => text.startsWith(part), traversal(1)],
  ['(string).endsWith(string): bool', (text: string, part: string) => text.endsWith(part), traversal(1)],
  ['(string).matches(string): bool', matches, matching(false)],
  ['matches(string, string): bool', matches, matching(false)],
  ['dyn(A): dyn', (value: Value) => value],
  ['type(A): type(A)', (value: Value) => new TypeValue(typeOfValue(value))],
  ['bool(bool): bool', (value: boolean) => value],
  [
    'bool(string): bool',
    (text: string) => BOOLS[text] ?? new Failure(`strconv.ParseBool: parsing ${JSON.stringify(text)}: invalid syntax`),
  ],
  ['int(int): int', (value: bigint) => value],
  ['int(uint): int', ({ value }: Uint) => int(value)],
  ['int(double): int', toInt],
  ['int(string): int', toInt],
  ['uint(uint): uint', (value: Uint) => value],
  ['uint(int): uint', toUint],
  ['uint(double): uint', toUint],
  ['uint(string): uint', toUint],
  ['double(double): double', (value: number) => value],
  ['double(int): double', (value: bigint) => Number(value)],
  ['double(uint): double', ({ value }: Uint) => Number(value)],
  ['double(string): double', toDouble],
  ['string(string): string', (value: string) => value],
  ['string(bool): string', (value: boolean) => String(value)],
  ['string(int): string', (value: bigint) => String(value)],
  ['string(uint): string', ({ value }: Uint) => String(value)],
  ['string(double): string', formatDouble],
  ['string(bytes): string', toText, traversal(0)],
  ['bytes(bytes): bytes', (value: Uint8Array) => value],
];
