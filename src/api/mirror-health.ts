import { isConditionTrue } from './condition.ts';
import { boardsWith, type MirrorCopy, type MirrorRecord } from './mirror-record.ts';
import type { Node } from './objects.ts';

/** How a mirrored volume stands, for Events and for `bramble status`. */
export interface MirrorHealth {
  /** `safe`: it would outlive any one plug. `exposed`: it works, and would not. `down`: no fresh copy is on a running board. */
  readonly level: 'safe' | 'exposed' | 'down';
  /** `w1 fresh`, `w2 stale since 2026-12-25T20:00:00Z, board away` */
  readonly copies: readonly string[];
  /** A sentence that says what is wrong; empty when it is safe. */
  readonly problem: string;
  /** What a person can do about it. */
  readonly advice: string;
}

/** Judges a volume by its record and by which boards are Ready. */
export function mirrorHealth(
  record: MirrorRecord,
  nodes: readonly Node[],
  claim: { readonly namespace?: string; readonly name?: string },
): MirrorHealth {
  const isUp = (board: string): boolean =>
    nodes.some((node) => node.metadata?.name === board && isConditionTrue(node, 'Ready'));
  const copies = record.copies
    .filter(({ state }) => state !== 'retired')
    .map((copy) => describe(copy, isUp(copy.board)));
  const fresh = boardsWith(record, 'fresh');
  const usable = fresh.filter(isUp);
  if (usable.length >= 2 || record.content === 'blank') return { level: 'safe', copies, problem: '', advice: '' };
  if (usable.length === 1) {
    const problem = `it would not outlive the plug of ${usable.join('')}: ${copies.join('; ')}`;
    const advice = 'a copy is repaired when its board is back, and replaced after 10 minutes if another board has room';
    return { level: 'exposed', copies, problem, advice };
  }
  const stale = boardsWith(record, 'stale').find(isUp);
  const command = `bramble claim accept-loss ${claim.name} -n ${claim.namespace} --board ${stale}`;
  return {
    level: 'down',
    copies,
    problem: `no running board has a fresh copy, so its pod waits: ${copies.join('; ')}`,
    advice: `bring ${fresh.join(' or ')} back${stale === undefined ? '' : `, or give up what was written since with: ${command}`}`,
  };
}

function describe({ board, state, staleSince }: MirrorCopy, isUp: boolean): string {
  const since = state === 'stale' && staleSince !== undefined ? ` since ${staleSince}` : '';
  return `${board} ${state}${since}${isUp ? '' : ', board away'}`;
}
