import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inLanes } from '../../src/process/in-lanes.ts';
import { type App, manifestOf } from './apps.ts';
import type { Home } from './home.ts';

export interface Outcome {
  readonly app: string;
  readonly result: 'well' | 'not' | 'skip';
  /** What is wrong, or lacking here. */
  readonly why: string;
  readonly tookMs: number;
}

interface TryOptions {
  readonly pullsPlugs: boolean;
  readonly keeps: boolean;
  /** All apps run at once, and every board's plug is pulled under them. */
  readonly isTogether?: boolean;
}

/** Apps at a time: half of each one's time is waiting. */
const LANES = 3;
/** Apps that share one pull of a plug, and the boards' memory. */
const PLUG_SHARERS = 6;

/** Tries apps, several at a time, and tells of each as soon as it is known. */
export async function tryApps(
  home: Home,
  apps: readonly App[],
  programs: string,
  options: TryOptions,
  tell: (outcome: Outcome) => void,
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const startMs = performance.now();
  const note = (app: App, result: Outcome['result'], why = '', sinceMs = startMs): void => {
    const outcome = { app: app.name, result, why, tookMs: performance.now() - sinceMs };
    outcomes.push(outcome);
    tell(outcome);
  };
  const able = apps.filter((app) => {
    const lack = lackOf(app, programs);
    if (lack !== undefined) note(app, 'skip', lack);
    return lack === undefined;
  });
  const tryGroup = async (group: readonly App[]): Promise<void> => {
    const sinceMs = performance.now();
    const failures = await tryTogether(home, group, programs, options);
    for (const app of group) {
      const failure = failures.get(app);
      note(app, failure === undefined ? 'well' : 'not', failure, sinceMs);
    }
  };
  const friendly = able.filter((app) => app.isAlone !== true);
  if (options.isTogether === true) await tryGroup(friendly);
  else if (options.pullsPlugs) await inLanes(1, inGroups(friendly, PLUG_SHARERS), tryGroup);
  else await inLanes(LANES, inGroups(friendly, 1), tryGroup);
  const alone = able.filter((app) => app.isAlone === true);
  await inLanes(1, inGroups(alone, 1), tryGroup);
  return outcomes;
}

function lackOf(app: App, programs: string): string | undefined {
  const lacking = (app.programs ?? []).filter((name) => !existsSync(join(programs, 'bin', name)));
  return lacking.length > 0 ? `${lacking.join(', ')} could not be built` : app.lacks?.();
}

/** Installs apps as their pages say, asks them to do their job, and takes them away again. Gives what went wrong. */
async function tryTogether(
  home: Home,
  apps: readonly App[],
  programs: string,
  options: TryOptions,
): Promise<ReadonlyMap<App, string>> {
  const failures = new Map<App, string>();
  const each = async (when: string, act: (app: App) => Promise<void>): Promise<void> => {
    const well = apps.filter((app) => !failures.has(app));
    await inLanes(LANES, well, async (app) =>
      act(app).catch((error: unknown) => {
        const why = error instanceof Error ? error.message.slice(0, 400) : String(error);
        failures.set(app, `${when}${why}`);
      }),
    );
  };
  await each('', async (app) => {
    const kinds = kindsOf(app, programs);
    if (kinds !== '') await home.kubectl('apply --server-side -f -', kinds);
    await install(home, manifestOf(app));
    await app.check(home);
  });
  if (options.pullsPlugs && failures.size < apps.length) {
    const workers = home.rack.layout.boards.filter(({ role }) => role === 'worker');
    for (const { name } of workers) await home.cutPower(name);
    await each("after the workers' plugs: ", async (app) => checkAgain(home, app));
    const leader = await home.rack.leader();
    const others = home.rack.layout.boards.filter(({ name, role }) => role === 'control' && name !== leader);
    for (const { name } of [{ name: leader }, ...(options.isTogether === true ? others : [])])
      await home.cutPower(name);
    await each("after the control boards' plugs: ", async (app) => checkAgain(home, app));
  }
  if (!options.keeps)
    await inLanes(LANES, apps, async (app) => remove(home, `${manifestOf(app)}\n---\n${kindsOf(app, programs)}`));
  return failures;
}

/** The check asks some things only once, and the cluster may still call ready what has just lost its power. */
async function checkAgain(home: Home, app: App): Promise<void> {
  await home.until('it does its job again', async () => app.check(home).then(() => true));
}

/** Applied until all is taken: a custom object may stand in the file that brings its kind, which is served a moment later. */
async function install(home: Home, manifest: string): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const { code, stderr } = await home.rack.tryKubectl(['apply', '-f', '-'], manifest);
    if (code === 0) return;
    if (attempt === 5 || !/no matches for kind|ensure CRDs are installed/.test(stderr)) throw new Error(stderr.trim());
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  }
}

async function remove(home: Home, manifest: string): Promise<void> {
  const argv = ['delete', '--ignore-not-found', '--timeout=50s', '-f', '-'];
  await home.rack.tryKubectl(argv, manifest);
}

/** The custom kinds that an app's programs bring. */
function kindsOf({ programs: names = [] }: App, programs: string): string {
  const files = names.map((name) => join(programs, 'kinds', `${name}.yaml`));
  return files.map((file) => (existsSync(file) ? readFileSync(file, 'utf8') : '')).join('');
}

function inGroups<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, index) =>
    all.slice(index * size, (index + 1) * size),
  );
}
