import { isDeleting } from '../../api/object-facts.ts';
import type { Lease } from '../../api/objects.ts';
import { solePodsEndWithin } from '../../api/sole-pod.ts';
import type { Advice } from '../../health/health-rules.ts';
import { type App, isServing, lostBoards } from './apps.ts';
import { type PodFate, podFates } from './pod-fate.ts';
import type { Shelf } from './shelf.ts';
import type { ShelfStatus } from './shelf-status.ts';
import { spanText } from './ago.ts';

/** What the loss of a board does to one app that has pods on it; `next` says what would change that. */
export interface AppFate extends Advice {
  readonly app: App;
  readonly fate: 'stops' | 'moves' | 'goes on';
  /** About how long an app that moves is away. */
  readonly seconds?: number;
}

export interface Forecast {
  readonly summary: string;
  /** Sentences about the cluster itself and its addresses. */
  readonly notes: readonly string[];
  /** The worst first. */
  readonly apps: readonly AppFate[];
}

interface Known {
  readonly shelf: Shelf;
  readonly status: ShelfStatus;
  readonly apps: readonly App[];
  /** The board's Lease in kube-node-lease. */
  readonly lease: Lease | undefined;
}

const ORDER = ['stops', 'moves', 'goes on'] as const;
const VERBS = { stops: 'stop', moves: 'move', 'goes on': 'go on' } as const;

/** The list that holds the board's Lease. */
export function leaseListPath(board: string): string {
  return `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases?fieldSelector=metadata.name%3D${board}`;
}

/** What would happen if the board's plug were pulled now. */
export function ifLost(board: string, { shelf, status, apps, lease }: Known): Forecast {
  const control = status.boards.filter(({ role }) => role === 'control');
  const left = control.filter(({ name, isReady }) => isReady && name !== board).length;
  const isControl = control.some(({ name }) => name === board);
  const hasMajority = !isControl || left > control.length / 2;
  const fateOf = podFates(shelf, { board, hasMajority, fenceSeconds: lease && solePodsEndWithin(lease) });
  const lost = lostBoards(shelf);
  const fates = apps.flatMap((app) => {
    const here = app.pods.filter((pod) => pod.spec?.nodeName === board && !isDeleting(pod));
    const elsewhere = app.pods.filter((pod) => pod.spec?.nodeName !== board && isServing(pod, lost)).length;
    return here.length === 0 ? [] : [appFate(app, here.map(fateOf), elsewhere)];
  });
  const notes = [
    ...(isControl ? [controlNote(board, left, control.length)] : []),
    ...(isControl && left === 0 && shelf.ingresses.length > 0
      ? ['No Ingress answers: control boards serve them.']
      : []),
    ...addressNotes(board, status, hasMajority),
    ...(shelf.refused.length > 0 ? [`This may be wrong: you may not see the ${shelf.refused.join(', ')}.`] : []),
  ];
  const sorted = fates.toSorted((a, b) => ORDER.indexOf(a.fate) - ORDER.indexOf(b.fate));
  return { summary: summaryOf(sorted, hasMajority), notes, apps: sorted };
}

function appFate(app: App, pods: readonly PodFate[], elsewhere: number): AppFate {
  const [first] = pods.toSorted((a, b) => (a.seconds ?? Infinity) - (b.seconds ?? Infinity) || 0);
  const { seconds, text = '', next = '' } = first ?? {};
  const when = seconds === undefined ? '' : `in about ${spanText(Math.ceil(seconds / 5) * 5000)}${text && `, ${text}`}`;
  if (elsewhere > 0) {
    const others =
      elsewhere === 1 ? 'its replica on another board serves' : `${elsewhere} replicas on other boards serve`;
    const rest = seconds === undefined ? `this one is not replaced, since ${text}` : `this one is replaced ${when}`;
    return { app, fate: 'goes on', text: `${others}; ${rest}`, next: '' };
  }
  if (seconds === undefined) return { app, fate: 'stops', text, next };
  const isJob = app.kind === 'Job' || app.kind === 'CronJob';
  const hasClaim = app.pods.some(({ spec }) => spec?.volumes?.some((volume) => volume.persistentVolumeClaim));
  const spread = app.kind === 'Deployment' && !hasClaim ? 'with a replica on another board it would go on' : '';
  return {
    app,
    fate: 'moves',
    seconds,
    text: `it ${isJob ? 'begins anew' : 'is back'} on another board ${when}`,
    next: spread,
  };
}

function controlNote(board: string, left: number, all: number): string {
  if (left > all / 2) return `The cluster keeps its majority, with ${left} of ${all} control boards.`;
  const next =
    all < 3 ? 'Three control boards would bear the loss of one.' : 'Bring the other control boards back first.';
  return `Until ${board} is back, nothing can be changed and the page is away; apps on other boards run on. ${next}`;
}

function addressNotes(board: string, { addresses, boards }: ShelfStatus, hasMajority: boolean): readonly string[] {
  const held = addresses.filter((one) => one.board === board && (hasMajority || one.address !== 'floating'));
  if (held.length === 0 || !boards.some(({ name, isReady }) => isReady && name !== board)) return [];
  const names = new Set(held.map(({ address }) => (address === 'floating' ? 'the floating address' : address)));
  return [`Another board takes ${[...names].join(', ')} within seconds.`];
}

function summaryOf(fates: readonly AppFate[], hasMajority: boolean): string {
  const parts = ORDER.map((fate) => ({ fate, count: fates.filter((one) => one.fate === fate).length }))
    .filter(({ count }) => count > 0)
    .map(({ fate, count }, at) => `${count}${at > 0 ? '' : count === 1 ? ' app' : ' apps'} would ${VERBS[fate]}`);
  const apps = parts.length === 0 ? 'No app runs on this board.' : `${parts.join(', ')}.`;
  return hasMajority ? apps : `The cluster would lose its majority. ${apps}`;
}
