import { useState } from 'preact/hooks';
import { type App, isServing } from '../../../shelf/status/apps.ts';
import type { Tile } from '../../tiles.ts';
import type { View } from '../data/view.ts';
import { Section, State } from './parts.tsx';

/** With more apps than this there is a field to search them. */
const SEARCH_FROM = 16;
const SHOWN_MAX = 120;

/** Tiles for the apps that the household opens, and a list of all others. */
export function Apps({ view }: { view: View }) {
  const [search, setSearch] = useState('');
  const fits = (...texts: string[]): boolean => texts.join(' ').toLowerCase().includes(search.toLowerCase());
  const tiles = view.tiles.filter(({ title, place, group }) => fits(title, place, group));
  const tiled = new Set(view.tiles.map(({ app }) => app?.id));
  const others = view.apps.filter((app) => !tiled.has(app.id) && fits(app.name, app.namespace));
  const field = view.apps.length > SEARCH_FROM && (
    <input
      type="search"
      aria-label="Find an app"
      placeholder="Find an app"
      onInput={(event) => setSearch(event.currentTarget.value)}
    />
  );
  const hidden = Math.max(0, tiles.length - SHOWN_MAX) + Math.max(0, others.length - SHOWN_MAX);
  return (
    <Section title="Apps" aside={field}>
      {view.apps.length + view.tiles.length === 0 && (
        <p class="card pad faint">No apps yet. Each app with an Ingress or a LoadBalancer address gets a tile here.</p>
      )}
      <ul class="tiles">
        {tiles.slice(0, SHOWN_MAX).map((tile) => (
          <AppTile key={tile.id} tile={tile} view={view} />
        ))}
      </ul>
      {others.length > 0 && tiles.length > 0 && <h3 class="minor">Behind the scenes</h3>}
      <ul class="others">
        {others.slice(0, SHOWN_MAX).map((app) => (
          <li key={app.id} class="card">
            <i style={view.dotOf(app)} />
            <a href={`#/app/${app.id}`}>{app.name}</a>
            <p class="small">
              <AppState app={app} view={view} />
              <span class="faint">{app.namespace}</span>
            </p>
          </li>
        ))}
      </ul>
      {hidden > 0 && <p class="faint">{hidden} more: search for them.</p>}
    </Section>
  );
}

function AppTile({ tile, view }: { tile: Tile; view: View }) {
  const { title, href, description, place, group, app } = tile;
  return (
    <li class="card tile">
      <Icon title={title} hue={view.hueOf(app?.name ?? title)} url={tile.icon} />
      <div>
        <h3>
          <a href={href} target={href && '_blank'} rel="noopener noreferrer">
            {title}
          </a>
        </h3>
        <p class="faint small">{description || group}</p>
        <p class="small place">{place || 'No address yet'}</p>
      </div>
      {app && (
        <p class="foot small">
          <AppState app={app} view={view} />
          {description && <span class="faint group">{group}</span>}
          <a href={`#/app/${app.id}`}>
            Details<span class="unseen"> of {title}</span>
          </a>
        </p>
      )}
    </li>
  );
}

/** The app's first letter, until its icon has loaded: without Internet it never does. */
export function Icon({ title, hue, url }: { title: string; hue: number; url: string | undefined }) {
  const [loaded, setLoaded] = useState<string>();
  const isShown = url !== undefined && loaded === url;
  return (
    <span class={isShown ? 'icon picture' : 'icon'} style={{ '--hue': hue }} aria-hidden="true">
      {!isShown && /./u.exec(title)?.[0].toUpperCase()}
      {url && <img src={url} alt="" hidden={!isShown} onLoad={() => setLoaded(url)} />}
    </span>
  );
}

export function AppState({ app, view }: { app: App; view: View }) {
  const ready = app.pods.filter((pod) => isServing(pod, view.lost)).length;
  const wanted = app.wanted ?? app.pods.length;
  if (wanted === 0) return <State tone="idle">{app.kind === 'CronJob' ? 'Scheduled' : 'Stopped'}</State>;
  if (ready >= wanted) return <State tone="good">Running</State>;
  return ready === 0 ? <State tone="bad">Down</State> : <State tone="warn">{`${ready} of ${wanted} running`}</State>;
}
