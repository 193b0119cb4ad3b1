import type { Secret } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { type Rotation, keysAt, planRotation, type Stage } from '../../bootstrap/key-stages.ts';
import { CONTROL_KEYS, controlKeysOf } from '../../bootstrap/publish.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ClientConfig } from '../../client/credentials.ts';
import { findObject } from '../../client/find-object.ts';
import { secrets } from '../../client/resources.ts';
import { certificatesIn, publicKeyHash } from '../../pki/pki.ts';
import type { Clock } from '../../process/clock.ts';
import type { Progress } from '../progress.ts';
import type { BoardLink, BoardState, KeyState } from './board-link.ts';
import { untilState } from './board-power.ts';
import { answered } from './drain-board.ts';
import {
  deleteJoinTokens,
  findCardKeys,
  publishKeys,
  renewCardKeys,
  renewTokenSecrets,
  tokenSecrets,
} from './key-users.ts';
import { trustAuthorities } from './mend-kubeconfig.ts';
import { knowBoards, obstacles } from './rollout.ts';

export interface RotateOptions {
  readonly client: ApiClient;
  /** The owner's kubeconfig, which follows the rotation. */
  readonly config: ClientConfig;
  /** Links with the kubeconfig as it is now. */
  readonly openBoards: () => Promise<readonly BoardLink[]>;
  readonly clock: Clock;
  readonly progress: Progress;
  /** Asked once, before anything is changed. Throws to refuse. */
  readonly agree: () => Promise<void>;
}

/** Holds the old and the new keys from the first step to the last, so that an interrupted command goes on with the same ones. */
const ROTATION = { namespace: 'kube-system', name: 'bramble-key-rotation' } as const;
const STAGES: readonly Stage[] = ['trust', 'sign', 'retire'];
const NO_CARD_KEYS = 'No folder bramble-keys of this cluster is here. If you flash cards, run this command beside it.';
const START_MS = 600_000;
const TITLES = { trust: 'trusts the new keys', sign: 'uses the new keys', retire: 'refuses the old keys' } as const;

/** Gives the cluster new authorities and a new key for tokens. The old ones stay trusted until `retireKeys`. */
export async function rotateKeys(options: RotateOptions): Promise<void> {
  const { client, config, clock, progress } = options;
  let rotation = await readRotation(client);
  await checkBoards(await options.openBoards());
  if (rotation === undefined) {
    progress.say(
      'Bramble restarts twice on each board, one after the other. Pods run on. Cards that have not joined yet stop working.',
    );
    await options.agree();
    // First: a control board's token could read the new keys.
    await deleteJoinTokens(client);
    const old = controlKeysOf(await client.get(secrets, CONTROL_KEYS.namespace, CONTROL_KEYS.name));
    rotation = await planRotation(old, clock.nowMs());
    const data = { rotation: Buffer.from(JSON.stringify(rotation)).toString('base64') };
    await client.create<Secret>(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: ROTATION, data });
  }
  await reachStage('trust', rotation, options);
  await trustAuthorities(config, keysAt('sign', rotation).cluster, clock.nowMs());
  await reachStage('sign', rotation, options);
  await progress.stage('boards renew their certificates', async () => {
    for (const link of await options.openBoards()) await untilKeys(link, ({ isRenewed }) => isRenewed, clock);
  });
  const cards = await findCardKeys(config, rotation);
  if (cards === undefined) progress.say(NO_CARD_KEYS);
  else await renewCardKeys(client, cards, keysAt('sign', rotation));
}

/** Ends the trust in the keys before the last rotation. */
export async function retireKeys(options: RotateOptions): Promise<void> {
  const { client, config, clock, progress } = options;
  const rotation = await readRotation(client);
  if (rotation === undefined) throw new Error('there are no old keys: bramble keys rotate makes new ones');
  const boards = await options.openBoards();
  await checkBoards(boards);
  for (const link of boards) {
    const state = await link.keys();
    if (stageOf(state, rotation) < STAGES.indexOf('sign') || !state.isRenewed)
      throw new Error(`nothing was changed: ${link.name} does not use the new keys yet: run bramble keys rotate again`);
  }
  progress.say(
    'Kubeconfigs from before the rotation stop working, and so do tokens that a program has read only once.',
  );
  for (const { metadata } of await tokenSecrets(client))
    progress.say(`The Secret ${metadata?.namespace}/${metadata?.name} gets a new token.`);
  const cards = await findCardKeys(config, rotation);
  if (cards === undefined) progress.say(NO_CARD_KEYS);
  await options.agree();
  await trustAuthorities(config, rotation.next.cluster, clock.nowMs());
  await renewTokenSecrets(client);
  await reachStage('retire', rotation, options);
  if (cards !== undefined) await renewCardKeys(client, cards, rotation.next);
  await answered(async () => client.delete(secrets, ROTATION).catch(ignoring('NotFound')), clock);
}

/** Control boards first: they sign what workers ask for. A board that is further on is left as it is. */
async function reachStage(stage: Stage, rotation: Rotation, options: RotateOptions): Promise<void> {
  const { client, clock, progress } = options;
  const keys = keysAt(stage, rotation);
  const isThere = (state: KeyState): boolean => stageOf(state, rotation) >= STAGES.indexOf(stage) && !state.isWaiting;
  const boards = await answered(options.openBoards, clock);
  let isPassed = false;
  for (const link of boards.toSorted((a, b) => Number(b.isControl) - Number(a.isControl))) {
    const state = await link.keys();
    isPassed ||= stageOf(state, rotation) > STAGES.indexOf(stage);
    if (isThere(state)) continue;
    await progress.stage(`${link.name} ${TITLES[stage]}`, async () => {
      await link.takeKeys({ caPem: keys.cluster.certPem, ...(link.isControl ? { keys } : {}) });
      await untilKeys(link, isThere, clock);
    });
  }
  if (!isPassed) await answered(async () => publishKeys(client, keys), clock);
}

/** An index of STAGES; -1 before the first. */
function stageOf({ trusts }: KeyState, rotation: Rotation): number {
  return STAGES.findIndex(
    (stage) => certificatesIn(keysAt(stage, rotation).cluster.certPem).map(publicKeyHash).join() === trusts.join(),
  );
}

/** Waits until the keys are so, and the board is healthy with them. */
async function untilKeys(link: BoardLink, isSo: (state: KeyState) => boolean, clock: Clock): Promise<void> {
  const state = async (): Promise<BoardState> => {
    if (!isSo(await link.keys())) throw new Error('not yet');
    return link.state();
  };
  if (!(await untilState({ state }, (now) => now?.problems.length === 0, { clock, timeoutMs: START_MS })))
    throw new Error(`${link.name} is not healthy with its keys: bramble logs ${link.name}, then run this again`);
}

async function checkBoards(links: readonly BoardLink[]): Promise<void> {
  const reasons = obstacles(await knowBoards(links), []);
  if (reasons.length > 0) throw new Error(`nothing was changed: ${reasons.join('; ')}`);
  // A release that does not know the order says so now.
  await Promise.all(links.map(async (link) => link.keys()));
}

async function readRotation(client: ApiClient): Promise<Rotation | undefined> {
  const text = (await findObject(client, secrets, ROTATION))?.data?.['rotation'];
  return text === undefined ? undefined : (JSON.parse(Buffer.from(text, 'base64').toString('utf8')) as Rotation);
}
