import { errorText } from '../../api/error-text.ts';
import type { Node } from '../../api/objects.ts';
import { SYSTEM_UPDATE, SYSTEM_UPDATE_FAILURE } from '../../api/system-updates.ts';
import { nodes } from '../../client/resources.ts';
import type { BoardLink, BoardState } from './board-link.ts';
import { DRAIN_MS, type PowerOptions, rebootBoard, untilState } from './board-power.ts';
import { answered, drainBoard } from './drain-board.ts';
import { knowBoards, obstacles } from './rollout.ts';
import { runSystemStep } from './system-step.ts';
import { linksWithout } from './upgrade.ts';

interface SystemOptions extends PowerOptions {
  /** Workers to leave as they are. */
  readonly without: readonly string[];
  /** Only fetch and list. */
  readonly isDryRun: boolean;
  /** The board that this code runs on, if any. */
  readonly last?: string;
}

const HEALTHY_MS = 300_000;

/**
 * Installs Debian's updates on one drained board after the other, workers first, and restarts those that need it. The board at work
 * is marked on its Node, so a second call finishes it before any other. @returns the boards that changed, or would
 * @throws Error at the first board that fails
 */
export async function updateSystem(options: SystemOptions): Promise<readonly string[]> {
  const { progress, clock, isDryRun, last } = options;
  const links = linksWithout(options.boards, options.without);
  const begun = await markedBoards(options);
  const rank = ({ name, isControl }: BoardLink): number =>
    begun.includes(name) ? -1 : Number(isControl) + Number(name === last);
  await checkHealth(links.filter(({ name }) => !begun.includes(name)));
  const changed: string[] = [];
  for (const link of links.toSorted((a, b) => rank(a) - rank(b))) {
    const hasWork = await progress.stage(`${link.name} fetches updates`, async (note) => {
      const { pending, needsRestart } = await runSystemStep(link, { step: 'fetch' }, clock);
      note(pending.length === 0 ? 'none' : `${pending.length}: ${pending.slice(0, 5).join(' ')}`);
      return pending.length > 0 || needsRestart;
    });
    if (hasWork) changed.push(link.name);
    if (isDryRun) continue;
    if (hasWork) await updateBoard(link, links, options);
    if (hasWork || begun.includes(link.name)) await finishBoard(link, options);
  }
  if (!isDryRun) await noteFailure(options, undefined);
  return changed;
}

/** Puts why the weekly update stopped on the leading board's Node, for `bramble status`, and takes it off all others. */
export async function noteFailure(
  options: PowerOptions,
  failure: { board: string; why: string } | undefined,
): Promise<void> {
  for (const { metadata: { name = '', annotations } = {} } of await listNodes(options)) {
    const why = name === failure?.board ? failure.why : undefined;
    if (annotations?.[SYSTEM_UPDATE_FAILURE] !== why)
      await patchNode(options, name, { metadata: { annotations: { [SYSTEM_UPDATE_FAILURE]: why ?? null } } });
  }
}

/** The boards whose update was begun and not finished. */
export async function markedBoards(options: Pick<PowerOptions, 'client' | 'clock'>): Promise<readonly string[]> {
  return (await listNodes(options)).flatMap(({ metadata }) =>
    metadata?.annotations?.[SYSTEM_UPDATE] === undefined ? [] : (metadata.name ?? []),
  );
}

async function updateBoard(link: BoardLink, all: readonly BoardLink[], options: SystemOptions): Promise<void> {
  const { client, clock, progress, without } = options;
  const { name } = link;
  await checkHealth(all.filter((one) => one !== link));
  const { metadata, spec } = await answered(async () => client.get(nodes, '', name), clock);
  const isNew = metadata?.annotations?.[SYSTEM_UPDATE] === undefined;
  const mark = { [SYSTEM_UPDATE]: spec?.unschedulable === true ? 'stay' : 'uncordon' };
  if (isNew) await patchNode(options, name, { metadata: { annotations: mark }, spec: { unschedulable: true } });
  try {
    // After the own mark is set: of two commands at once, at least one sees the other's.
    const [other] = (await markedBoards(options)).filter((one) => one !== name && !without.includes(one));
    if (other !== undefined) throw new Error(`${other} is being updated by another command`);
    await progress.stage(`pods leave ${name}`, async () => drainBoard(client, name, { timeoutMs: DRAIN_MS, clock }));
  } catch (error) {
    await release(name, options);
    throw error;
  }
  const { needsRestart } = await progress
    .stage(`${name} installs them`, async () => runSystemStep(link, { step: 'install' }, clock))
    .catch((error: unknown) => {
      throw new Error(`${errorText(error)}; the board stays cordoned until this command has run again`, {
        cause: error,
      });
    });
  if (needsRestart) await rebootBoard(link, options);
}

async function finishBoard(link: BoardLink, options: SystemOptions): Promise<void> {
  const isHealthy = (now?: BoardState): boolean => now?.problems.length === 0;
  if (!(await untilState(link, isHealthy, { clock: options.clock, timeoutMs: HEALTHY_MS })))
    throw new Error(`${link.name} is not healthy after its update, and stays cordoned: bramble doctor ${link.name}`);
  await release(link.name, options);
}

async function release(name: string, options: PowerOptions): Promise<void> {
  const { metadata } = await answered(async () => options.client.get(nodes, '', name), options.clock);
  const spec = metadata?.annotations?.[SYSTEM_UPDATE] === 'uncordon' ? { unschedulable: false } : {};
  await patchNode(options, name, { metadata: { annotations: { [SYSTEM_UPDATE]: null } }, spec });
}

async function checkHealth(links: readonly BoardLink[]): Promise<void> {
  const reasons = obstacles(await knowBoards(links, 'no board is updated while'), []);
  if (reasons.length > 0) throw new Error(`no board is updated while ${reasons.join('; ')}`);
}

async function listNodes({ client, clock }: Pick<PowerOptions, 'client' | 'clock'>): Promise<readonly Node[]> {
  return (await answered(async () => client.list(nodes), clock)).items;
}

async function patchNode({ client, clock }: PowerOptions, name: string, body: object): Promise<void> {
  await answered(async () => client.patch(nodes, { namespace: '', name }, { type: 'merge', body }), clock);
}
