import { ignoring } from '../../api/status.ts';
import { CONTROL_GROUP, tokenSecret } from '../../bootstrap/publish.ts';
import { createToken, formatToken } from '../../bootstrap/token.ts';
import { secrets } from '../../client/resources.ts';
import { callControlBoard } from '../call-board.ts';
import type { BoardState } from './board-link.ts';
import { type PowerOptions, untilState } from './board-power.ts';
import { answered } from './drain-board.ts';
import { boardNamed } from './open-boards.ts';
import type { StoreMemberState } from './removal-plan.ts';
import { untilVoting } from './remove-board.ts';
import { type KnownBoard, knowBoards, obstacles } from './rollout.ts';

interface PromoteOptions extends PowerOptions {
  /** The hash of the cluster's authority. */
  readonly caHash: string;
  /** Asked once, before anything is changed. Throws to refuse. */
  readonly agree: () => Promise<void>;
}

/** On a token's Secret: the board that it was made for. */
const PROMOTES = 'bramble/promotes';
const START_MS = 600_000;

/** Makes workers control boards, one after the other. A second call goes on where an interrupted one stopped. */
export async function promoteBoards(names: readonly string[], options: PromoteOptions): Promise<void> {
  const { client, boards, progress } = options;
  const named = names.map((name) => boardNamed(boards, name));
  const known = await knowBoards(boards.filter((link) => link.isControl || named.includes(link)));
  const members = await callControlBoard<readonly StoreMemberState[]>(client, { name: 'members' });
  const refusals = whyNotPromoted(known, members);
  if (refusals.length > 0) throw new Error(`nothing was changed: ${refusals.join('; ')}`);
  progress.say(
    `The store will have ${known.length} members. ${names.join(' and ')} will hold the keys of the cluster; pods run on.`,
  );
  await options.agree();
  for (const board of known.filter(({ link }) => named.includes(link))) await promoteBoard(board, options);
}

/** @param boards the control boards, and those that are to be */
function whyNotPromoted(boards: readonly KnownBoard[], members: readonly StoreMemberState[]): readonly string[] {
  const strays = members.filter(({ name }) => name !== '' && !boards.some(({ link }) => link.name === name));
  const versions = new Set(boards.map(({ state }) => state.release.version));
  // A board that is half way is not healthy yet.
  const settled = boards.filter(({ link, state }) => link.isControl || state.role === 'worker');
  return [
    ...([3, 5, 7].includes(boards.length)
      ? []
      : [`that would make ${boards.length} control boards, and it takes 3, 5 or 7`]),
    ...strays.map(({ name }) => `${name} is still a member of the store: name it too, or bramble board remove ${name}`),
    ...(versions.size > 1 ? [`the boards run different releases (${[...versions].join(', ')}): bramble upgrade`] : []),
    ...obstacles(settled, []),
  ];
}

async function promoteBoard({ link, state }: KnownBoard, options: PromoteOptions): Promise<void> {
  const { client, progress, caHash, clock } = options;
  const { name } = link;
  if (state.role === 'worker')
    await progress.stage(`${name} joins the store`, async () => {
      // Without an end: the board cannot start without it, however long its plug is out.
      const token = createToken(caHash);
      const secret = tokenSecret(token, CONTROL_GROUP, `Lets ${name} become a control board.`);
      await client.create(secrets, { ...secret, metadata: { ...secret.metadata, labels: { [PROMOTES]: name } } });
      await link.promote(formatToken(token));
    });
  await progress.stage(`${name} votes and serves`, async () => {
    const serves = (now?: BoardState): boolean => now?.role === 'control' && now.problems.length === 0;
    if (!(await untilState(link, serves, { clock, timeoutMs: START_MS })))
      throw new Error(`${name} does not serve as a control board: bramble logs ${name}, then run this again`);
    await untilVoting(client, name);
  });
  const made = await answered(
    async () => client.list(secrets, { namespace: 'kube-system', labelSelector: `${PROMOTES}=${name}` }),
    clock,
  );
  for (const { metadata } of made.items)
    await client.delete(secrets, { namespace: 'kube-system', name: metadata?.name ?? '' }).catch(ignoring('NotFound'));
}
