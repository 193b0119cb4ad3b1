import { useMemo } from 'preact/hooks';
import { type App, appsOf, lostBoards } from '../../../shelf/status/apps.ts';
import { type ShelfStatus, shelfStatus } from '../../../shelf/status/shelf-status.ts';
import { type Tile, tilesOf } from '../../tiles.ts';
import { huesOf } from './hues.ts';
import type { Snapshot } from './shelf-feed.ts';

/** A snapshot with all that is worked out from it: the views' one input. */
export interface View extends Snapshot {
  readonly status: ShelfStatus;
  readonly apps: readonly App[];
  readonly tiles: readonly Tile[];
  readonly lost: ReadonlySet<string>;
  /** An app has one colour everywhere. */
  readonly hueOf: (name: string) => number;
  /** The style of an app's dot: in its colour if it has a tile, else grey. */
  readonly dotOf: (app: App) => Record<string, number>;
}

export function useView(snapshot: Snapshot): View {
  const { shelf } = snapshot;
  const { pods, deployments, statefulSets, daemonSets, cronJobs, ingresses, services } = shelf;
  const apps = useMemo(() => appsOf(shelf), [pods, deployments, statefulSets, daemonSets, cronJobs]);
  const tiles = useMemo(() => tilesOf(shelf, apps), [apps, ingresses, services]);
  const status = useMemo(() => shelfStatus(shelf), [shelf]);
  const hueOf = huesOf(tiles.map(({ app, title }) => app?.name ?? title));
  const tiled = new Set(tiles.map(({ app }) => app?.id));
  const dotOf = ({ id, name }: App) => ({ '--hue': hueOf(name), '--chroma': tiled.has(id) ? 0.14 : 0 });
  return { ...snapshot, status, apps, tiles, hueOf, dotOf, lost: lostBoards(shelf) };
}

/** The name by which the household knows the app. */
export function titleOf(app: App, { tiles }: Pick<View, 'tiles'>): string {
  return tiles.find((tile) => tile.app?.id === app.id)?.title ?? app.name;
}
