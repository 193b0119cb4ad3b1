import { isConditionTrue } from '../../api/condition.ts';
import { copyTimeOf } from '../../api/copy-reports.ts';
import { homeOf, isDiskLost, whyNotCopied } from '../../api/local-volume-plan.ts';
import { boardsWith, recordOf } from '../../api/mirror-record.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { PersistentVolume, Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { copiesOf } from '../../api/volume-copies.ts';
import type { ClaimObjects } from '../claims/claim-list.ts';
import { placeOf } from '../claims/claim-place.ts';

/** A member of the store, as a control board sees it. */
export interface StoreMemberState {
  readonly name: string;
  readonly isLearner: boolean;
  readonly isAlive: boolean;
}

/** A claim with data on the board. */
export interface ClaimFate {
  readonly namespace: string;
  readonly name: string;
  /** `move` to another board, `copy` for the new board, go on with the last copy, or `stay` behind on the old disk. */
  readonly fate: 'move' | 'copy' | 'from-copy' | 'stay';
}

/** What taking a board out of the cluster does. */
export interface RemovalPlan {
  readonly isUp: boolean;
  readonly isMember: boolean;
  readonly claims: readonly ClaimFate[];
  /** Claims of other boards whose last copy lies on this one. */
  readonly copiesKept: readonly { readonly namespace: string; readonly name: string }[];
  /** All of it in words, for the owner to agree to. */
  readonly lines: readonly string[];
}

interface RemovalFacts extends ClaimObjects {
  readonly board: string;
  /** Whether a new board takes its name and its claims. */
  readonly isReplaced: boolean;
  readonly members: readonly StoreMemberState[];
  /** The board's. */
  readonly pods: readonly Pod[];
}

/** @throws Error when the store would lose its majority, or a mirrored claim its only fresh copy */
export function planRemoval(facts: RemovalFacts): RemovalPlan {
  const { board, isReplaced, members, nodes, volumes, pods } = facts;
  const node = nodes.find(({ metadata }) => metadata?.name === board);
  const isUp = node !== undefined && isConditionTrue(node, 'Ready');
  const isMember = members.some(({ name }) => name === board);
  const lines = [isUp ? `${board} is up: its pods move to other boards first.` : `${board} is silent.`];
  if (isMember) lines.push(storeLine(facts));
  const claims: ClaimFate[] = [];
  const copiesKept: { namespace: string; name: string }[] = [];
  for (const claim of facts.claims) {
    const { namespace = '', name = '' } = claim.metadata ?? {};
    const { volume, home, backup } = placeOf(claim, facts);
    if (volume === undefined) continue;
    if (home !== board) {
      if (backup.place === `board ${board}`) copiesKept.push({ namespace, name });
      continue;
    }
    const copied = copyTimeOf(node, copiesOf(namespace, name));
    const whenThere = isReplaced ? 'copy' : 'move';
    const whenLost = copied === undefined ? 'stay' : 'from-copy';
    const ofFolder = isUp && !isDiskLost(volume, node) ? whenThere : whenLost;
    const fate = whyNotCopied(volume) === undefined ? ofFolder : 'stay';
    claims.push({ namespace, name, fate });
    const words = {
      move: 'moves to another board',
      copy: 'is copied, and comes back on the new board',
      'from-copy': `goes on with its copy of ${copied}; what was written since is LOST`,
      stay: 'has no copy: its data stays on the old disk, and is LOST to the cluster',
    };
    lines.push(`Claim ${namespace}/${name} ${words[fate]}.`);
  }
  lines.push(...volumes.flatMap((volume) => mirrorLine(volume, facts) ?? []));
  for (const { namespace, name } of copiesKept)
    lines.push(`The earlier copies of claim ${namespace}/${name} lie on ${board} and go with it: a new one is made.`);
  for (const { metadata } of volumes.filter((one) => homeOf(one) === board && one.status?.phase === 'Released'))
    lines.push(`Volume ${metadata?.name} of a deleted claim stays on the old disk.`);
  for (const { metadata } of pods.filter((pod) => controllerRefOf(pod) === undefined && !isPodTerminal(pod)))
    lines.push(`Pod ${metadata?.namespace}/${metadata?.name} has no controller, and does not come back.`);
  return { isUp, isMember, claims, copiesKept, lines };
}

function storeLine({ board, members, isReplaced }: RemovalFacts): string {
  const left = members.filter(({ name, isLearner }) => name !== board && !isLearner);
  const silent = left.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
  if (left.length - silent.length <= left.length / 2)
    throw new Error(
      `without ${board} the store would have no majority: bring back or remove ${silent.join(', ')} first`,
    );
  const spare = left.length - silent.length - (Math.floor(left.length / 2) + 1);
  const until = isReplaced ? ' until the new board has joined' : '';
  if (left.length === 1) return `It leaves the store, which then has one member${until}.`;
  return `It leaves the store, which then has ${left.length} members${spare > 0 ? '' : ` and can lose none of them${until}`}.`;
}

function mirrorLine(volume: PersistentVolume, { board, nodes }: RemovalFacts): string | undefined {
  const record = recordOf(volume);
  const fresh = record === undefined ? [] : boardsWith(record, 'fresh');
  if (!fresh.includes(board)) return undefined;
  const claim = `${volume.spec?.claimRef?.namespace}/${volume.spec?.claimRef?.name}`;
  const up = fresh.filter((name) =>
    nodes.some((node) => node.metadata?.name === name && isConditionTrue(node, 'Ready')),
  );
  const others = up.filter((name) => name !== board);
  if (others.length > 0) return `Mirrored claim ${claim} goes on with its copy on ${others.join(', ')}.`;
  if (up.includes(board))
    throw new Error(
      `${board} has the only fresh copy of mirrored claim ${claim} that is up: wait until bramble claim list shows another`,
    );
  return `Mirrored claim ${claim} has no fresh copy on a board that is up: what ${board} alone has is LOST.`;
}
