import t from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import { copyProblems } from '../../../src/shelf/status/copy-problems.ts';
import { emptyShelf } from '../../../src/shelf/status/shelf.ts';
import { claimOf, volumeOf } from '../../fake/storage-objects.ts';

/** A Monday. */
const NOW_MS = Date.parse('2026-05-04T01:00:00Z');
const hoursAgo = (hours: number): string => new Date(NOW_MS - hours * 3_600_000).toISOString();

interface Case {
  readonly schedule?: string;
  readonly copiedHours?: number;
  readonly report?: object;
  readonly store?: object;
  readonly isOnNas?: true;
}

function problems({ schedule, copiedHours, report, store, isOnNas }: Case): string {
  const annotations = {
    'bramble/copied': JSON.stringify(copiedHours === undefined ? {} : { home_data: hoursAgo(copiedHours) }),
    'bramble/copy-reports': JSON.stringify({ v: report }),
    ...(store === undefined ? {} : { 'bramble/store-copy': JSON.stringify(store) }),
  };
  const labels = { 'node-role.kubernetes.io/control-plane': '' };
  const node: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'c1', labels, annotations, creationTimestamp: hoursAgo(1) },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values: ['c1'] }] };
  const local = {
    local: { path: '/srv/bramble/home_data' },
    nodeAffinity: { required: { nodeSelectorTerms: [term] } },
  };
  const metadata = { name: 'v', labels: { 'bramble/node': 'c1' }, creationTimestamp: hoursAgo(500) };
  const volume = volumeOf(metadata, isOnNas ? { nfs: { server: 'nas', path: '/a' } } : local);
  const wish: Record<string, string> = schedule === undefined ? {} : { 'bramble/copy': schedule };
  const claim = claimOf({ namespace: 'home', name: 'data', annotations: wish }, { volumeName: 'v' });
  const shelf = { ...emptyShelf(NOW_MS), nodes: [node], volumes: [volume], claims: [claim] };
  return copyProblems(shelf)
    .map(({ about, text }) => `${about}: ${text}`)
    .join('\n');
}

const CASES: readonly (readonly [Case, RegExp])[] = [
  [{}, /^$/],
  [{ schedule: 'nightly', copiedHours: 23 }, /^$/],
  [{ schedule: '0 3 * * 1-5', copiedHours: 70 }, /^$/],
  [{ schedule: 'nightly', copiedHours: 40 }, /^claim home\/data: its copy is late \(the last good one is 40 h old\)$/],
  [{ schedule: 'nightly' }, /its copy is late \(it has no copy yet\)/],
  ...['daily', 'Nightly', 'true', '', '0 3 30 2 *'].map(
    (schedule) => [{ schedule }, /is not copied .* is no schedule/] as const,
  ),
  [{ schedule: 'nightly', isOnNas: true }, /copies only folders on a board's disk/],
  [
    { schedule: 'nightly', copiedHours: 3, report: { failure: 'no room' } },
    /its copy fails \(the last good one is 3 h old\): no room/,
  ],
  [
    { schedule: 'nightly', copiedHours: 3, report: { place: 'board w9' } },
    /was on w9, which the cluster does not have/,
  ],
  [{ report: { noFolder: 'there is no copy of dairy' } }, /no folder on c1: there is no copy of dairy/],
  [{ store: {} }, /^$/],
  [{ store: { time: hoursAgo(3), place: 'away' } }, /^$/],
  [
    { store: { time: hoursAgo(72), place: 'away' } },
    /^board c1: its copy of the store is late \(the last good one is 3 days old\)$/,
  ],
  [{ store: { failure: 'wrong keys' } }, /store fails \(it has no copy yet\): wrong keys/],
  [{ store: { time: hoursAgo(3), place: 'shelf' } }, /^backups: all copies lie on the shelf alone/],
  [{ store: { time: hoursAgo(3), place: 'shelf', saved: hoursAgo(48) } }, /^$/],
];

void t.test('copyProblems() names each copy that does not protect, with the age of the last good one', (t) => {
  for (const [given, expected] of CASES) t.match(problems(given), expected, JSON.stringify(given));
  t.end();
});
