import { isDeepStrictEqual } from 'node:util';
import { SETTINGS } from '../../settings/settings-table.ts';
import type { Setting } from '../../settings/setting.ts';
import { settingsOfBoard, type ShelfFile } from '../../settings/shelf-file.ts';
import type { Difference } from './apply-settings.ts';
import { type BoardLink, type BoardState, CARRIED_SETTINGS, type SystemOrder } from './board-link.ts';
import { untilState } from './board-power.ts';
import type { RolloutOptions } from './rollout.ts';
import { runSystemStep } from './system-step.ts';

/** The settings of one board's operating system that differ from bramble.yaml. */
export interface SystemChange {
  readonly link: BoardLink;
  readonly order: SystemOrder;
  readonly differences: readonly Difference[];
}

const HEALTHY_MS = 300_000;

/** Compares the file with the playbook's record on the board. @returns a text when there is nothing to compare with */
export async function planSystem(link: BoardLink, shelf: ShelfFile): Promise<SystemChange | string> {
  const recorded = (await link.system().catch(() => undefined))?.settings;
  if (recorded === undefined) return `the system of ${link.name}, which has no record of it until the playbook has run`;
  const written = settingsOfBoard(shelf, link.name);
  // `packages` has no default here, and the playbook removes none.
  const wanted = CARRIED_SETTINGS.map(
    (name) => [name, written[name] ?? (SETTINGS[name] as Setting).default ?? recorded[name]] as const,
  );
  const differences = wanted
    .filter(([name, value]) => !isDeepStrictEqual(JSON.parse(JSON.stringify(value)), recorded[name]))
    .map(([setting, value]) => ({
      board: link.name,
      setting,
      from: JSON.stringify(recorded[setting]),
      to: JSON.stringify(value),
    }));
  return { link, order: { step: 'settings', settings: Object.fromEntries(wanted) }, differences };
}

/** Has one board after the other run the playbook on itself. @throws Error at the first that fails or is not healthy afterwards */
export async function applySystem(
  changes: readonly SystemChange[],
  { clock, progress }: RolloutOptions,
): Promise<void> {
  const isHealthy = (now?: BoardState): boolean => now?.problems.length === 0;
  for (const { link, order } of changes)
    await progress.stage(`system of ${link.name}`, async () => {
      await runSystemStep(link, order, clock);
      if (!(await untilState(link, isHealthy, { clock, timeoutMs: HEALTHY_MS })))
        throw new Error(
          `${link.name} is not healthy with these settings: take them back in bramble.yaml, and apply again`,
        );
    });
}
