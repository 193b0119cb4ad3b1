import { zoneOffset } from '../../time-zone.ts';
import { constant, traversal } from '../cost.ts';
import type { Row } from '../function.ts';
import { Duration, Failure, Timestamp, type Value } from '../value.ts';
import { formatDouble } from './number.ts';

const SECOND = 1_000_000_000n;
const UNITS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: SECOND,
  m: 60n * SECOND,
  h: 3600n * SECOND,
};
const DURATION = /^([-+]?)(0|(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/;
const DURATION_PART = /(\d*)(?:\.(\d*))?(ns|us|µs|μs|ms|s|m|h)/g;
const RFC3339 = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d{1,9})\d*)?([Zz]|[+-]\d\d:\d\d)$/;

const FIRST = -62_135_596_800n * SECOND;
const LAST = 253_402_300_800n * SECOND;

/** A moment of the years 1 to 9999. */
export function moment(nanos: bigint): Value {
  return nanos >= FIRST && nanos < LAST ? new Timestamp(nanos) : new Failure('timestamp overflow');
}

/** As long as 63 bits of nanoseconds are: 292 years. */
export function span(nanos: bigint): Value {
  const isInside = nanos < 2n ** 63n && nanos >= -(2n ** 63n);
  return isInside ? new Duration(nanos) : new Failure('duration overflow');
}

/** Go's durations: `1h30m`, `-1.5s`; null for any other text. */
export function parseDuration(text: string): Duration | null {
  const match = DURATION.exec(text);
  if (match === null) return null;
  const [, sign = '', parts = ''] = match;
  let nanos = 0n;
  for (const [, whole = '', fraction = '', unit = ''] of parts.matchAll(DURATION_PART)) {
    const factor = UNITS[unit] ?? 0n;
    nanos += BigInt(whole || '0') * factor;
    if (fraction !== '') nanos += (BigInt(fraction) * factor) / 10n ** BigInt(fraction.length);
  }
  return nanos > 2n ** 63n - 1n ? null : new Duration(sign === '-' ? -nanos : nanos);
}

/** RFC 3339 with up to nine digits of a second; null for any other text. */
export function parseTimestamp(text: string): Timestamp | null {
  const match = RFC3339.exec(text);
  if (match === null) return null;
  const [, date = '', time = '', fraction = '', zone = ''] = match;
  const ms = Date.parse(`${date}T${time}${zone.toUpperCase()}`);
  if (Number.isNaN(ms) || !isDay(date) || date.startsWith('0000')) return null;
  return new Timestamp(BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0') || '0'));
}

/** JavaScript takes the 31st of each month. */
export function isDay(date: string): boolean {
  const ms = Date.parse(`${date}T00:00:00Z`);
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(date);
}

/** RFC 3339 without needless zeros, in UTC. */
export function formatTimestamp({ nanos }: Timestamp): string {
  const rest = ((nanos % SECOND) + SECOND) % SECOND;
  const text = new Date(Number((nanos - rest) / 1_000_000n)).toISOString().slice(0, 19);
  const fraction = rest === 0n ? '' : `.${String(rest).padStart(9, '0').replace(/0+$/, '')}`;
  return `${text}Z`.replace('Z', `${fraction}Z`);
}

/** Seconds, as protobuf has them: `90s`, `1.5s`. */
export function formatDuration({ nanos }: Duration): string {
  return `${formatDouble(Number(nanos) / 1e9)}s`;
}

const FIELDS: Readonly<Record<string, (date: Date, nanos: bigint) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: (date) => Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0, 1)) / 86_400_000),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDate: (date) => date.getUTCDate(),
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

/** The moment as clocks of the zone show it, as if they were in UTC. */
function inZone(ms: number, zone: string): Date | null {
  const offset = /^([+-]?)(\d\d):(\d\d)$/.exec(zone);
  if (offset !== null) {
    const minutes = Number(offset[2]) * 60 + Number(offset[3]);
    return new Date(ms + (offset[1] === '-' ? -minutes : minutes) * 60_000);
  }
  try {
    return new Date(ms + zoneOffset(zone)(ms));
  } catch {
    return null;
  }
}

function field(name: string): (time: Timestamp, zone?: string) => Value {
  return ({ nanos }, zone = 'UTC') => {
    const ms = Number(nanos / 1_000_000n);
    const date = zone === 'UTC' || zone === '' ? new Date(ms) : inZone(ms, zone);
    if (date === null) return new Failure(`unknown time zone ${zone}`);
    return BigInt(FIELDS[name]?.(date, nanos) ?? 0);
  };
}

/** Moments and spans of time: parts of them, and their texts. */
export const TIME: readonly Row[] = [
  ...Object.keys(FIELDS).flatMap((name): Row[] => [
    [`(timestamp).${name}(): int`, field(name)],
    [`(timestamp).${name}(string): int`, field(name)],
  ]),
  ['(duration).getHours(): int', ({ nanos }: Duration) => nanos / (3600n * SECOND)],
  ['(duration).getMinutes(): int', ({ nanos }: Duration) => nanos / (60n * SECOND)],
  ['(duration).getSeconds(): int', ({ nanos }: Duration) => nanos / SECOND],
  ['(duration).getMilliseconds(): int', ({ nanos }: Duration) => nanos / 1_000_000n],
  ['timestamp(timestamp): timestamp', (time: Timestamp) => time],
  [
    'timestamp(string): timestamp',
    (text: string) =>
      parseTimestamp(text) ?? new Failure(`type conversion error from 'string' to 'google.protobuf.Timestamp'`),
  ],
  ['timestamp(int): timestamp', (seconds: bigint) => moment(seconds * SECOND)],
  ['duration(duration): duration', (span: Duration) => span],
  [
    'duration(string): duration',
    (text: string) =>
      parseDuration(text) ?? new Failure(`type conversion error from 'string' to 'google.protobuf.Duration'`),
  ],
  ['duration(int): duration', (nanos: bigint) => new Duration(nanos)],
  ['string(timestamp): string', formatTimestamp, constant(1)],
  ['string(duration): string', formatDuration, constant(1)],
  ['int(timestamp): int', ({ nanos }: Timestamp) => nanos / SECOND],
  ['int(duration): int', ({ nanos }: Duration) => nanos],
  ['bytes(string): bytes', (text: string) => new Uint8Array(Buffer.from(text, 'utf8')), traversal(0)],
];
