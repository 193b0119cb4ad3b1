import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { isControlBoard } from '../../api/control-boards.ts';
import { errorText } from '../../api/error-text.ts';
import { homeOf, isDiskLost } from '../../api/local-volume-plan.ts';
import { NODE_DISK } from '../../api/local-volume.ts';
import type { PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { removalOf } from '../../api/removed-boards.ts';
import { ignoring } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { findObject } from '../../client/find-object.ts';
import { configMaps, nodes, persistentVolumes, pods } from '../../client/resources.ts';
import { systemClock } from '../../process/clock.ts';
import { callBoard, callControlBoard } from '../call-board.ts';
import { copyAndWait, copyClaim } from '../claims/claim-copies.ts';
import { readClaimObjects } from '../claims/claim-list.ts';
import { chooseBoard, freeClaim } from '../claims/free-claim.ts';
import { whyPodsStay } from '../claims/claim-pods.ts';
import { moveClaim } from '../claims/move-claim.ts';
import { replaceCopiesOn } from '../claims/move-mirrored.ts';
import { refillClaims } from '../claims/refill-claims.ts';
import type { Progress } from '../progress.ts';
import { answered, drainBoard, setUnschedulable } from './drain-board.ts';
import { type ClaimFate, planRemoval, type RemovalPlan, type StoreMemberState } from './removal-plan.ts';

/** Each step looks at what is there first, so a command that was interrupted can be run again. */

interface RemoveOptions {
  readonly progress: Progress;
  /** Asked once, after the plan was said and before anything is changed. Throws to refuse. */
  readonly agree: () => Promise<void>;
}

/** Key of the removal's ConfigMap while `replace` waits: the uid of the old Node. */
const REPLACES = 'replaces';
/** Another key of it: there when the old board was a member of the store. */
const WAS_MEMBER = 'was-member';
const DRAIN_MS = 600_000;
const LOOK_MS = 2_000;

/** Takes a board out of the cluster for good, whether it is up or dead. @returns what is left to do */
export async function removeBoard(client: ApiClient, board: string, options: RemoveOptions): Promise<string> {
  if (!(await takeOut(client, board, { ...options, isReplaced: false }))) return `${board} was removed before.`;
  return `${board} is removed. Switch it off, take it out of bramble.yaml, and erase its card: it holds keys.`;
}

/** Takes a board out, waits for a new one of its name, and fills the claims there from their copies. */
export async function replaceBoard(client: ApiClient, board: string, options: RemoveOptions): Promise<string> {
  const { progress } = options;
  const key = removalOf(board);
  const old = (await findObject(client, configMaps, key))?.data?.[REPLACES];
  const node = await findObject(client, nodes, { namespace: '', name: board });
  const { items } = await client.list(persistentVolumes);
  // A new card joins by itself under the old name, and taking that one out would be wrong.
  const hasNewCard = items.some((volume) => homeOf(volume) === board && isDiskLost(volume, node));
  const isNew =
    node !== undefined &&
    (old === undefined ? hasNewCard && isConditionTrue(node, 'Ready') : old !== node.metadata?.uid);
  if (isNew) {
    progress.say(`A new ${board} has joined already: only its claims are left to fill from their copies.`);
    await options.agree();
  } else {
    if (old === undefined || node !== undefined) await takeOut(client, board, { ...options, isReplaced: true });
    progress.say(
      `Switch the old ${board} off. Write a card with \`bramble flash ${board}\`, and plug the new board in.`,
    );
  }
  await progress.stage(`wait for the new ${board}`, async () => {
    for (;;) {
      const fresh = await answered(async () => findObject(client, nodes, { namespace: '', name: board }), systemClock);
      if (fresh !== undefined && isConditionTrue(fresh, 'Ready') && annotationOf(fresh, NODE_DISK) !== undefined)
        return;
      await sleep(LOOK_MS);
    }
  });
  if ((await findObject(client, configMaps, key))?.data?.[WAS_MEMBER] !== undefined)
    await progress.stage('wait until it votes in the store', async () => untilVoting(client, board));
  const lines = await progress.stage('fill its claims', async (note) => refillClaims(client, board, note));
  await client
    .patch(configMaps, key, { type: 'merge', body: { data: { [REPLACES]: null, [WAS_MEMBER]: null } } })
    .catch(ignoring('NotFound'));
  return [...lines, `${board} is replaced.`].join('\n');
}

/** Refuses the certificates that the board has from now on. @param data of the removal's ConfigMap */
export async function refuseCertificates(
  client: ApiClient,
  board: string,
  data: Record<string, string> = {},
): Promise<void> {
  const metadata = removalOf(board);
  // Its time of creation is what counts, so one of an earlier board of this name must go.
  await answered(async () => client.delete(configMaps, metadata).catch(ignoring('NotFound')), systemClock);
  await answered(
    async () => client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data }),
    systemClock,
  );
}

/** Deletes the board's Node. */
export async function deleteNode(client: ApiClient, name: string): Promise<void> {
  await answered(async () => client.delete(nodes, { namespace: '', name }).catch(ignoring('NotFound')), systemClock);
}

/** @returns false when the board is out already */
async function takeOut(
  client: ApiClient,
  board: string,
  options: RemoveOptions & { isReplaced: boolean },
): Promise<boolean> {
  const { progress, isReplaced } = options;
  const objects = await readClaimObjects(client);
  const node = objects.nodes.find(({ metadata }) => metadata?.name === board);
  const control = objects.nodes.filter(isControlBoard);
  if (control.length === 1 && control[0] === node)
    throw new Error(
      `${board} is the only control board: add another first, or use bramble backup save and bramble flash --restore`,
    );
  const members = await callControlBoard<readonly StoreMemberState[]>(client, { name: 'members' }, board);
  const onBoard = (await client.list(pods, { fieldSelector: `spec.nodeName=${board}` })).items;
  const plan = planRemoval({ ...objects, board, isReplaced, members, pods: onBoard });
  if (node === undefined && !plan.isMember && plan.claims.length === 0) {
    if ((await findObject(client, configMaps, removalOf(board))) !== undefined) return false;
    throw new Error(
      `there is no board ${board}; the cluster has ${objects.nodes.map(({ metadata }) => metadata?.name).join(', ')}`,
    );
  }
  await checkClaims(client, board, plan, objects.claims);
  for (const line of plan.lines) progress.say(line);
  await options.agree();
  if (node !== undefined) await setUnschedulable(client, board, true);
  if (plan.isUp) await replaceCopiesOn(client, board, progress);
  if (plan.isUp)
    await progress.stage(`drain ${board}`, async () =>
      drainBoard(client, board, { timeoutMs: DRAIN_MS, clock: systemClock }),
    );
  for (const claim of plan.claims) await saveClaim(client, claim, options);
  if (plan.isMember)
    await progress.stage('leave the store', async () =>
      callControlBoard(client, { name: 'remove-member', body: { board } }, board),
    );
  const wasMember = plan.isMember || (node !== undefined && isControlBoard(node));
  await progress.stage('refuse its certificates', async () =>
    refuseCertificates(
      client,
      board,
      isReplaced ? { [REPLACES]: node?.metadata?.uid ?? '', ...(wasMember ? { [WAS_MEMBER]: 'true' } : {}) } : {},
    ),
  );
  // Its server would go on working through the other members. Should this fail, it stands back at its next start.
  if (plan.isUp && node !== undefined && isControlBoard(node))
    await callBoard(client, board, { name: 'stand-down' }).catch(() => undefined);
  await progress.stage('delete its Node', async () => deleteNode(client, board));
  for (const { namespace, name } of plan.copiesKept)
    progress.say(await copyClaim(client, name, { namespace }).catch(errorText));
  return true;
}

/** The next control board may be replaced only when this one counts for the majority. @throws Error after ten minutes */
export async function untilVoting(client: ApiClient, board: string): Promise<void> {
  for (const endMs = performance.now() + DRAIN_MS; performance.now() < endMs; await sleep(LOOK_MS)) {
    const members = await callControlBoard<readonly StoreMemberState[]>(client, { name: 'members' }).catch(() => []);
    const node = await findObject(client, nodes, { namespace: '', name: board }).catch(() => undefined);
    const isVoting = members.some(({ name, isLearner, isAlive }) => name === board && !isLearner && isAlive);
    if (isVoting && node !== undefined && isControlBoard(node)) return;
  }
  throw new Error(`the new ${board} is no voting member of the store: was it flashed as a control board?`);
}

/** Refuses before the first change what would stop the command half way. */
async function checkClaims(
  client: ApiClient,
  board: string,
  plan: RemovalPlan,
  all: readonly PersistentVolumeClaim[],
): Promise<void> {
  for (const { namespace, name, fate } of plan.claims) {
    const why = fate === 'move' || fate === 'copy' ? await whyPodsStay(client, namespace, name) : undefined;
    if (why !== undefined) throw new Error(why);
    const claim = all.find(({ metadata }) => metadata?.namespace === namespace && metadata.name === name);
    if (fate === 'move' && claim !== undefined) await chooseBoard(client, claim, { to: undefined, except: board });
  }
}

async function saveClaim(
  client: ApiClient,
  { namespace, name, fate }: ClaimFate,
  { progress, isReplaced }: RemoveOptions & { isReplaced: boolean },
): Promise<void> {
  if (fate === 'move') progress.say(await moveClaim(client, name, { namespace, progress }));
  if (fate === 'copy')
    await progress.stage(`copy ${name}`, async () => copyAndWait(client, namespace, name, { isStrict: true }));
  if (fate === 'from-copy' && !isReplaced)
    await progress.stage(`fill ${name} from its copy`, async (note) =>
      note(await freeClaim(client, name, { namespace, fromCopy: true })),
    );
  if (fate === 'stay' && !isReplaced)
    progress.say(
      `The pods of claim ${name} wait. To begin it empty: bramble claim free ${name} --namespace ${namespace}`,
    );
}
