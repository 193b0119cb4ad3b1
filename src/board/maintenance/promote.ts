import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { badRequest, StatusError } from '../../api/status.ts';
import { parseYaml } from '../../api/yaml.ts';
import { checkBoardConfig } from '../../bootstrap/board-config.ts';
import { formatToken, parseToken } from '../../bootstrap/token.ts';
import { exec } from '../../host/exec.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { publicKeyHash } from '../../pki/pki.ts';
import { boardConfigText, readBoardSettings } from '../../settings/board-settings.ts';
import { restartParts } from './restart-parts.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';
import { readTrials } from './trial.ts';

/**
 * Makes this worker a control board; `bramble join` does the rest. There is no trial: a member that votes must not leave by itself.
 * It can be ordered again after a power cut.
 */
export async function promote(
  place: Pick<MaintenanceOptions, 'board' | 'root'>,
  order: Readonly<Record<string, unknown>>,
): Promise<void> {
  const { files, config } = place.board;
  const token = parseToken(String(order['token']));
  if (token?.caHash !== publicKeyHash(await readFile(join(files.pki, 'ca.crt'))))
    throw badRequest('that is no token of this cluster');
  if ((await readTrials(place)).trial !== undefined) throw new StatusError('Conflict', 'another change is on trial');
  const file = parseYaml(await readFile(files.config, 'utf8')) as Record<string, unknown>;
  // Its pods stay: the taint of control boards comes with `bramble apply`.
  const settings = { taints: [], ...readBoardSettings(file, { wrong: [], isStrict: false }) };
  const text = `${boardConfigText(config.name, 'control', settings)}token: "${formatToken(token)}"\n`;
  const { wrong } = checkBoardConfig(parseYaml(text), config.name);
  if (wrong.length > 0) throw badRequest(wrong.join('; '));
  // The units first: a control board without them would add a member that never runs.
  await exec([
    'systemctl',
    'enable',
    ...['store', 'server'].map((part) => `/opt/bramble/systemd/bramble-${part}.service`),
  ]);
  await exec(['sync', '--file-system', join(place.root, 'etc/systemd/system')]);
  await writeFileAtomic(files.config, text);
  await restartParts('control');
}
