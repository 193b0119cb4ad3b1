import { readValue } from './schema.ts';
import type { Setting } from './setting.ts';
import { ADDRESSES_BY_NAME } from './setting-types.ts';
import { type NameIn, SETTINGS, type Settings, settingRows, type ValueOf } from './settings-table.ts';

/** The `data` of the ConfigMap with the cluster's settings. */
export type ClusterData = Readonly<Record<string, string>>;

/** One setting of the cluster: its default when the ConfigMap lacks it, or holds something of another type. */
export function clusterSetting<Name extends NameIn<'cluster'>>(
  data: ClusterData | undefined,
  name: Name,
): ValueOf<Name> {
  const row: Setting = SETTINGS[name];
  const text = data?.[row.key ?? name] ?? '';
  const value =
    text === '' ? undefined : readValue(fromText(text, row), row.type, name, { wrong: [], isStrict: false });
  return (value ?? row.default) as ValueOf<Name>;
}

/** The ConfigMap's data for these settings. A setting that is not set, or empty, has no key. */
export function clusterData(settings: Settings): ClusterData {
  const entries = settingRows('cluster').map(([name, row]) => [row.key ?? name, toText(settings[name], row)] as const);
  return Object.fromEntries(entries.filter(([, text]) => text !== ''));
}

/** A merge patch of the ConfigMap's data from `before` to `after`. An empty text and a missing key are the same. */
export function changedData(before: ClusterData, after: ClusterData): Readonly<Record<string, string | null>> {
  const changed = Object.keys({ ...before, ...after }).filter((key) => (before[key] ?? '') !== (after[key] ?? ''));
  return Object.fromEntries(changed.map((key) => [key, after[key] === '' ? null : (after[key] ?? null)]));
}

/** Texts stand as they are, names with addresses one a line, and all else as JSON. */
function toText(value: unknown, { type }: Setting): string {
  if (value === undefined || typeof value === 'string') return value ?? '';
  if (type !== ADDRESSES_BY_NAME) return JSON.stringify(value);
  const names = Object.entries(value as ValueOf<'dnsRecords'>);
  return names.map(([name, addresses]) => `${name} ${addresses.join(' ')}\n`).join('');
}

function fromText(text: string, { type }: Setting): unknown {
  if (type === ADDRESSES_BY_NAME) {
    const lines = text.split('\n').map((line) =>
      line
        .replace(/#.*/, '')
        .trim()
        .split(/[\s,]+/),
    );
    return Object.fromEntries(lines.filter((words) => words.length > 1).map(([name = '', ...rest]) => [name, rest]));
  }
  if (type.type !== 'array' && type.type !== 'object') return text;
  try {
    return JSON.parse(text);
  } catch {
    // A list that somebody typed into the ConfigMap.
    return text.split(/[\s,]+/).filter((word) => word !== '');
  }
}
