import { isMap, type Reading, readValue } from './schema.ts';
import { type NameIn, type Settings, settingRows, type ValueOf } from './settings-table.ts';

/** The settings of the scope `board`, with their defaults. */
export type BoardSettings = { readonly [Name in NameIn<'board'>]: ValueOf<Name> };

/** The keys of config.yaml that say which board this is, and are no settings. */
const IDENTITY = ['name', 'role', 'token'];

/** The settings that are written in a config.yaml, without defaults. Mistakes go to `reading`. */
export function readBoardSettings(file: Readonly<Record<string, unknown>>, reading: Reading): Settings {
  const { addresses = {}, ...rest } = file;
  if (!isMap(addresses)) reading.wrong.push('addresses: must be a map of names to values');
  const nested = Object.entries(isMap(addresses) ? addresses : {}).map(
    ([key, one]) => [`addresses.${key}`, one] as const,
  );
  const rows = new Map(settingRows('board').map(([name, { key = name, type }]) => [key, { name, type }]));
  const entries = [...Object.entries(rest), ...nested].flatMap(([key, value]) => {
    const row = rows.get(key);
    if (row === undefined && !IDENTITY.includes(key)) reading.wrong.push(`there is no setting '${key}'`);
    return row === undefined || value === null ? [] : [[row.name, readValue(value, row.type, key, reading)]];
  });
  return Object.fromEntries(entries) as Settings;
}

/** Each setting of the scope `board`: its value, or its default. */
export function withBoardDefaults(settings: Settings): BoardSettings {
  const entries = settingRows('board').map(([name, row]) => [name, settings[name] ?? row.default]);
  return Object.fromEntries(entries) as BoardSettings;
}

/**
 * A board's config.yaml, but for its last line, the token. Defaults are left out, so that an older release can read the file
 * as long as no newer setting is used.
 */
export function boardConfigText(name: string, role: string, settings: Settings): string {
  const [file, addresses]: [Record<string, unknown>, Record<string, unknown>] = [{}, {}];
  for (const [setting, { key = setting, default: usual }] of settingRows('board')) {
    const value = settings[setting];
    if (value === undefined || JSON.stringify(value) === JSON.stringify(usual)) continue;
    if (key.startsWith('addresses.')) addresses[key.slice('addresses.'.length)] = value;
    else file[key] = value;
  }
  if (Object.keys(addresses).length > 0) file['addresses'] = addresses;
  return [
    '# Written by Bramble: `bramble apply` and the playbook replace this file.',
    `name: ${JSON.stringify(name)}`,
    `role: ${role}`,
    ...Object.entries(file).map(([key, value]) => `${key}: ${JSON.stringify(value)}`),
    '',
  ].join('\n');
}
