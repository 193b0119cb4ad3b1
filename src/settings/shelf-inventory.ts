import { resolve } from 'node:path';
import { readValue } from './schema.ts';
import { variableOf } from './setting.ts';
import { PATH } from './setting-types.ts';
import { SETTINGS, type Settings, settingRows } from './settings-table.ts';
import { isExpanded } from './shelf-checks.ts';
import type { ShelfBoard, ShelfFile } from './shelf-file.ts';

type Variables = Readonly<Record<string, unknown>>;

/**
 * The Ansible inventory of the shelf, as JSON, which is YAML. It holds only the settings that are written in the file.
 * @param folder that of bramble.yaml, for the paths in it @param more variables of all boards
 */
export function shelfInventory(shelf: ShelfFile, folder: string, more: Variables = {}): string {
  const vars = {
    ansible_user: SETTINGS.user.default,
    // A new card has a new key; one that changes under the same name is still refused.
    ansible_ssh_common_args: '-o StrictHostKeyChecking=accept-new',
    ...variablesOf(shelf, folder),
    ...more,
  };
  const hosts = (role: ShelfBoard['role']): object =>
    Object.fromEntries(
      Object.entries(shelf.boards)
        .filter(([, board]) => board.role === role)
        .map(([name, board]) => [name, { ansible_host: `${name}.local`, ...variablesOf(board, folder), ...more }]),
    );
  const inventory = { all: { vars }, control: { hosts: hosts('control') }, workers: { hosts: hosts('worker') } };
  return `${JSON.stringify(inventory, null, 2)}\n`;
}

/** The inventory variables that make a board's config.yaml and the cluster's settings. */
export function configVariables(): readonly string[] {
  return configRows().map(({ variable }) => variable);
}

/** The settings in an inventory's variables. An empty variable is one that is not set. */
export function readVariables(variables: Variables): { settings: Settings; wrong: readonly string[] } {
  const wrong: string[] = [];
  const entries = configRows().flatMap(({ name, variable, type }) => {
    const value = variables[variable] ?? undefined;
    // An empty list of thresholds switches eviction off.
    if (value === undefined || (value === '' && name !== 'evictionHard')) return [];
    return [[name, readValue(value, type, variable, { wrong, isStrict: false })]];
  });
  return { settings: Object.fromEntries(entries) as Settings, wrong };
}

function configRows(): readonly { name: string; variable: string; type: Parameters<typeof readValue>[1] }[] {
  return [...settingRows('board'), ...settingRows('cluster')].map(([name, row]) => ({
    name,
    variable: variableOf(name, row) ?? '',
    type: row.type,
  }));
}

function variablesOf(settings: Settings, folder: string): Variables {
  const entries = settingRows().flatMap(([name, row]): [string, unknown][] => {
    const [variable, value] = [variableOf(name, row), settings[name]];
    if (variable === undefined || value === undefined) return [];
    if (row.type !== PATH || typeof value !== 'string' || value === '') return [[variable, value]];
    const path = resolve(folder, value);
    if (isExpanded(path) || path.includes('$'))
      throw new Error(
        `${name}: Ansible would change the path ${JSON.stringify(path)}: use a folder with a plainer name`,
      );
    return [[variable, path]];
  });
  return Object.fromEntries(entries);
}
