import { formatDuration, formatTimestamp } from './library/time.ts';
import { CelList, CelMap, Duration, Optional, RecordMap, Timestamp, Uint, type Value } from './value.ts';

/** A value as JSON has it. Undefined for what has no form there, as a type or a URL. */
export function toJson(value: Value): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof Uint) return toJson(value.value);
  if (value instanceof Timestamp) return formatTimestamp(value);
  if (value instanceof Duration) return formatDuration(value);
  if (value instanceof CelList) return [...value].map(toJson);
  if (value instanceof RecordMap) return structuredClone(value.raw);
  if (value instanceof Optional) return value.value === undefined ? undefined : toJson(value.value);
  if (!(value instanceof CelMap)) return undefined;
  const entries = [...value.keys()].map((key) => [String(toJson(key)), toJson(value.get(key) ?? null)] as const);
  return Object.fromEntries(entries.filter(([name]) => name !== '__proto__'));
}
