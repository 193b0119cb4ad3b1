import { conditionOf } from '../../api/condition.ts';
import type { CoreEvent, Lease, Node } from '../../api/objects.ts';
import { adviceOf } from '../../health/health-rules.ts';
import type { Mark } from '../messages.ts';

/** Marks for a change of a Node: it was lost, came back, or reports new trouble. */
export function nodeMarks(before: Node, now: Node, atMs: number): readonly Mark[] {
  const name = now.metadata?.name ?? '';
  return (now.status?.conditions ?? []).flatMap(({ type, status, message = type }): Mark[] => {
    const isTrue = status === 'True';
    if (isTrue === (conditionOf(before, type)?.status === 'True')) return [];
    if (type !== 'Ready')
      return isTrue ? [{ atMs, kind: 'health', board: name, text: `${name}: ${adviceOf(message).text}` }] : [];
    if (isTrue) return [{ atMs, kind: 'back', board: name, text: `${name} is ready` }];
    return [
      { atMs, kind: 'lost', board: name, text: `${name} ${status === 'False' ? 'is not ready' : 'fell silent'}` },
    ];
  });
}

/** The mark for an Event, if it tells of a container's restart or an address that a board took. */
export function eventMark(event: CoreEvent): Mark | undefined {
  const { reason, count = 1, involvedObject: about, source, lastTimestamp } = event;
  const atMs = Date.parse(lastTimestamp ?? '');
  const name = `${about.namespace}/${about.name}`;
  if (Number.isNaN(atMs)) return undefined;
  if (reason === 'Started' && count > 1)
    return { atMs, kind: 'restart', board: source?.host, text: `${name} started again` };
  if (reason === 'AddressAnnounced')
    return { atMs, kind: 'failover', board: source?.host, text: `${source?.host} took the address of ${name}` };
  return undefined;
}

/** The mark for the last move of the floating address. */
export function leaseMark({ spec }: Lease): Mark | undefined {
  const [board = ''] = spec?.holderIdentity?.split('_') ?? [];
  const atMs = Date.parse(spec?.acquireTime ?? '');
  if (board === '' || Number.isNaN(atMs)) return undefined;
  return { atMs, kind: 'failover', board, text: `${board} took the floating address` };
}
