import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { badRequest, StatusError } from '../../api/status.ts';
import { exec, execAny } from '../../host/exec.ts';
import { readFileIfThere } from '../../host/file.ts';
import { PACKAGE_FOLDER } from '../../host/package-folder.ts';
import { isMap, readValue } from '../../settings/schema.ts';
import { variableOf } from '../../settings/setting.ts';
import { SETTINGS } from '../../settings/settings-table.ts';
import { CARRIED_SETTINGS, SYSTEM_STEPS, type SystemState } from '../../shelf/lifecycle/board-link.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';

type Place = Pick<MaintenanceOptions, 'board' | 'root'>;

const SCRIPT = join(PACKAGE_FOLDER, 'src/board/maintenance/system.sh');
const UNIT = 'bramble-system';
const HOME = 'run/bramble/system';

/** The work of system.sh, and the settings that the playbook has recorded. */
export async function readSystemState({ root }: Place): Promise<SystemState> {
  // First: a step that ends meanwhile has written its files by then.
  const isRunning = await isUnitRunning();
  const [outcome, pending, record] = await Promise.all(
    [`${HOME}/outcome`, `${HOME}/pending`, 'etc/bramble/system.json'].map(async (path) =>
      readFileIfThere(join(root, path)),
    ),
  );
  return {
    isRunning,
    outcome: outcome?.trim().replaceAll('\n', '; ') ?? 'it was interrupted',
    pending: pending?.split('\n').filter((name) => name !== '') ?? [],
    needsRestart: existsSync(join(root, 'run/reboot-required')),
    ...(record === undefined ? {} : { settings: JSON.parse(record) as NonNullable<SystemState['settings']> }),
  };
}

/** Starts a step of system.sh. @throws StatusError Conflict while another runs */
export async function beginSystemStep(
  place: Place,
  { step, settings }: Readonly<Record<string, unknown>>,
): Promise<void> {
  const known = SYSTEM_STEPS.find((one) => one === step);
  if (known === undefined) throw badRequest(`step must be one of ${SYSTEM_STEPS.join(', ')}`);
  if (await isUnitRunning()) throw new StatusError('Conflict', 'its system is being changed already');
  const home = join(place.root, HOME);
  await mkdir(home, { recursive: true, mode: 0o700 });
  if (known === 'settings') await writeFile(join(home, 'inventory.json'), await inventoryOf(place, settings));
  await rm(join(home, 'outcome'), { force: true });
  // Pods and the store go first on processor and card.
  const gently = ['--nice=10', '--property=IOSchedulingPriority=7'];
  await exec(['systemd-run', '--quiet', '--collect', `--unit=${UNIT}`, ...gently, '/bin/sh', SCRIPT, known]);
}

/** The watchdog stays as the playbook set it: fencing counts on its time. */
async function inventoryOf(place: Place, settings: unknown): Promise<string> {
  const recorded = (await readSystemState(place)).settings;
  if (recorded === undefined) throw badRequest('it has no record of its system: run the playbook once');
  if (!isMap(settings)) throw badRequest('settings must be a map');
  const wrong: string[] = [];
  const given = CARRIED_SETTINGS.filter((name) => settings[name] !== undefined).map((name) => [
    variableOf(name, SETTINGS[name]),
    readValue<unknown>(settings[name], SETTINGS[name].type, name, { wrong, isStrict: false }),
  ]);
  if (wrong.length > 0) throw badRequest(wrong.join('; '));
  const own = { bramble_watchdog_seconds: recorded['watchdogSeconds'], bramble_may_reboot: false };
  return JSON.stringify({ all: { hosts: { [place.board.config.name]: { ...Object.fromEntries(given), ...own } } } });
}

async function isUnitRunning(): Promise<boolean> {
  return (await execAny(['systemctl', 'is-active', UNIT])).stdout.startsWith('activ');
}
