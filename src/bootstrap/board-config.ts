import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { decodeText } from '../api/decode-text.ts';
import { errorText } from '../api/error-text.ts';
import { parseYaml } from '../api/yaml.ts';
import type { Taint } from '../api/objects.ts';
import { type BoardSettings, readBoardSettings, withBoardDefaults } from '../settings/board-settings.ts';
import { isMap, readValue } from '../settings/schema.ts';
import { DOTTED_NAME } from '../settings/setting-types.ts';
import { type JoinToken, parseToken } from './token.ts';

/**
 * `/etc/bramble/config.yaml`: the one file that makes a board this board. It has every setting of the scope `board` in
 * settings/settings-table.ts.
 */
export interface BoardConfig extends Omit<BoardSettings, 'api' | 'interface' | 'restartSeconds'> {
  /** Name of the Node; default: the host's name. */
  readonly name: string;
  readonly role: 'control' | 'worker';
  /** A board that founds its cluster, or has joined it, does without. */
  readonly token: JoinToken | undefined;
  /** The floating address of the API, shared by the control boards. */
  readonly apiAddress: string | undefined;
  readonly interfaceName: string | undefined;
  readonly taints: readonly Taint[];
  /** Seconds until the hardware watchdog restarts a board whose systemd hangs; 0: there is none. */
  readonly watchdogSeconds: number;
}

const ROLES = ['control', 'worker'] as const;

/** Upstream's taint of control boards: no ordinary pod runs there. */
export const CONTROL_TAINT: Taint = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' };

/** Reads and checks the file. @throws Error that names every wrong setting in one line */
export async function loadBoardConfig(path: string): Promise<BoardConfig> {
  let value: unknown;
  try {
    value = parseYaml(decodeText(await readFile(path)));
  } catch (error) {
    throw new Error(`Cannot read ${path}: ${errorText(error)}`, {
      cause: error,
    });
  }
  const { config, wrong } = checkBoardConfig(value, hostname());
  if (config === undefined) throw new Error(`Cannot use ${path}: ${wrong.join('; ')}`);
  return config;
}

/** The settings, or all that is wrong with them. The token is never put into a message. */
export function checkBoardConfig(
  file: unknown,
  defaultName: string,
): { config: BoardConfig | undefined; wrong: readonly string[] } {
  if (!isMap(file)) return { config: undefined, wrong: ['the file must be a map'] };
  const wrong: string[] = [];
  const reading = { wrong, isStrict: false };
  const role = ROLES.find((one) => one === file['role']);
  if (role === undefined)
    wrong.push(`role must be 'control' or 'worker': got ${JSON.stringify(file['role']) ?? 'nothing'}`);
  const name = readValue(file['name'] ?? defaultName.toLowerCase(), DOTTED_NAME, 'name', reading);
  const token = typeof file['token'] === 'string' ? parseToken(file['token']) : undefined;
  if (token === undefined && file['token'] !== undefined)
    wrong.push('token must be one that `bramble init` or `bramble token` printed');
  const all = withBoardDefaults(readBoardSettings(file, reading));
  if (role === undefined || name === undefined || wrong.length > 0) return { config: undefined, wrong };
  const { api: apiAddress, interface: interfaceName, restartSeconds: watchdogSeconds = 0, ...settings } = all;
  const taints = settings.taints ?? (role === 'control' ? [CONTROL_TAINT] : []);
  return { config: { ...settings, name, role, token, apiAddress, interfaceName, watchdogSeconds, taints }, wrong };
}
