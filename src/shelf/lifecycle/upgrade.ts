import type { BoardLink } from './board-link.ts';
import { type ReleaseFile, releaseFolder, roomFor, whyIncompatible } from './release.ts';
import { hasChange, type KnownBoard, knowBoards, obstacles, rollOut, type RolloutOptions } from './rollout.ts';

export interface UpgradeOptions extends RolloutOptions {
  /** Workers to leave as they are, such as one that is off. */
  readonly without: readonly string[];
  /** Settles when the board's mirrored claims could do without it. An upgrade waits for that; the way back does not. */
  readonly untilSpare?: (board: string) => Promise<void>;
  /** Only check. */
  readonly isDryRun: boolean;
}

const MB = 1e6;

/**
 * Brings all boards to the release for their architecture. No board restarts before all have it unpacked and the store is saved.
 * A second call goes on where an interrupted one stopped.
 * @returns the boards that changed, or would @throws Error that says why not, and where the boards stand
 */
export async function upgrade(
  links: readonly BoardLink[],
  releases: readonly ReleaseFile[],
  options: UpgradeOptions,
): Promise<readonly string[]> {
  const { progress, isDryRun } = options;
  const boards = await knowBoards(linksWithout(links, options.without));
  const steps = boards
    .map((board) => {
      const release = releaseFor(board, releases);
      return { ...board, release, change: { folder: releaseFolder(release.sha256) } };
    })
    .filter(({ state, change }) => state.trial !== undefined || !hasChange(state, change));
  const missing = steps.filter(({ state, change }) => !state.folders.includes(change.folder));
  if (steps.length === 0) return [];
  refuse([
    ...obstacles(boards, steps),
    ...steps.flatMap(({ state, release }) => whyIncompatible(state.release, release) ?? []),
    ...missing
      .filter(({ state, release }) => state.freeBytes < roomFor(release.bytes))
      .map(({ link, state, release }) => {
        const [has, needs] = [state.freeBytes, roomFor(release.bytes)].map((bytes) => Math.round(bytes / MB));
        return `${link.name} has ${has} MB free, and needs ${needs} MB`;
      }),
  ]);
  if (!isDryRun) {
    for (const { link } of steps) await options.untilSpare?.(link.name);
    for (const { link, release } of missing)
      await progress.stage(`${link.name} gets ${release.version}`, async () => link.upload(release));
    const saver = steps.find(({ state }) => state.role === 'control' && state.trial === undefined)?.link;
    if (saver !== undefined)
      await progress.stage('the store is saved', async (note) => note(`${saver.name}:${await saver.snapshot()}`));
    await rollOut(steps, { ...options, keepsPrevious: true, needed: links });
  }
  return steps.map(({ link }) => link.name);
}

/** Returns each board to the release before its last upgrade. It also runs on an unhealthy cluster. @returns as `upgrade` */
export async function upgradeBack(links: readonly BoardLink[], options: UpgradeOptions): Promise<readonly string[]> {
  const boards = await knowBoards(linksWithout(links, options.without));
  const steps = boards.flatMap((board) => {
    const { previous } = board.state;
    return previous === undefined ? [] : [{ ...board, previous, change: { folder: previous.folder } }];
  });
  if (steps.length === 0)
    throw new Error(
      'no board has a release to go back to: name its file instead. 0.1.0 and 0.2.0 take their own playbook (docs/upgrade.md)',
    );
  const onTrial = boards.filter(({ state }) => state.trial !== undefined);
  refuse([
    ...obstacles(onTrial, steps),
    ...steps.flatMap(({ state, previous }) => whyIncompatible(state.release, previous) ?? []),
  ]);
  if (!options.isDryRun) await rollOut(steps, { ...options, keepsPrevious: false, needed: [] });
  return steps.map(({ link }) => link.name);
}

/** All boards but the named workers. @throws Error for a name that is no worker's */
export function linksWithout(links: readonly BoardLink[], without: readonly string[]): readonly BoardLink[] {
  refuse(
    without.filter((name) => !links.some((link) => link.name === name)).map((name) => `there is no board ${name}`),
  );
  const left = links.filter(({ name }) => without.includes(name));
  refuse(
    left.filter(({ isControl }) => isControl).map(({ name }) => `${name} is a control board, and cannot be left out`),
  );
  return links.filter((link) => !left.includes(link));
}

function releaseFor({ link, state }: KnownBoard, releases: readonly ReleaseFile[]): ReleaseFile {
  const [release, second] = releases.filter(({ architecture }) => architecture === state.architecture);
  if (second !== undefined) throw new Error(`nothing was changed: name one release for ${state.architecture}`);
  if (release !== undefined) return release;
  const how = `npm run release -- ${state.architecture}`;
  throw new Error(
    `nothing was changed: ${link.name} is ${state.architecture}, and no release named is: ${how} makes one`,
  );
}

function refuse(reasons: readonly string[]): void {
  if (reasons.length > 0) throw new Error(`nothing was changed: ${[...new Set(reasons)].join('; ')}`);
}
