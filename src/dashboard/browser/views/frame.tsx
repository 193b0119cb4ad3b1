import { useErrorBoundary, useMemo, useState } from 'preact/hooks';
import { emptyShelf } from '../../../shelf/status/shelf.ts';
import { spanText } from '../../../shelf/status/ago.ts';
import type { Visitor } from '../../messages.ts';
import { sentenceOf } from '../data/api.ts';
import { useReading, useWork } from '../data/hooks.ts';
import { ShelfFeed, type Snapshot } from '../data/shelf-feed.ts';
import { signOut } from '../data/sign-in.ts';
import { useView, type View } from '../data/view.ts';
import { AppPage } from './app-page.tsx';
import { BoardPage } from './board-page.tsx';
import { DayPage } from './day-page.tsx';
import { Overview } from './overview.tsx';
import { Failure, Heading, Logo } from './parts.tsx';
import { PhonePage } from './phone-page.tsx';

const RELOAD_HINT_MS = 15_000;
const NAMESPACE = 'bramble-namespace';

/** The page of a visitor who is signed in. A tab that is hidden asks the cluster for nothing. */
export function Frame({ visitor, onSignedOut }: { visitor: Visitor; onSignedOut: (why: string) => void }) {
  const [namespace, setNamespace] = useState(sessionStorage.getItem(NAMESPACE) ?? '');
  const [snapshot, onSnapshot] = useState<Snapshot>({ shelf: emptyShelf(Date.now()), isLoaded: false });
  const feed = useMemo(() => new ShelfFeed({ namespace, onSnapshot, onSignedOut }), [namespace]);
  const isHidden = useReading(document, 'visibilitychange', () => document.hidden);
  useWork(async (signal) => isHidden || feed.run(signal), [feed, isHidden]);
  const route = useReading(window, 'hashchange', () => location.hash.slice(2));
  const view = useView(snapshot);
  const link = (to: string, text: string) => (
    <a href={`#/${to}`} aria-current={route === to ? 'page' : undefined}>
      {text}
    </a>
  );
  const choose = (chosen: string): void => {
    sessionStorage.setItem(NAMESPACE, chosen);
    setNamespace(chosen);
  };
  return (
    <>
      <header class="top">
        <a class="brand" href="#/">
          <Logo />
          Bramble
        </a>
        <nav aria-label="Pages">
          {link('', 'Shelf')}
          {!view.shelf.refused.includes('nodes') && link('day', 'Last day')}
          {visitor.signedInBy === 'session' && link('phone', 'Phone')}
        </nav>
        <span class="who">{visitor.name.replace('bramble:family:', '')}</span>
        <button
          class="quiet"
          onClick={() =>
            void signOut()
              .then(() => '', sentenceOf)
              .then(onSignedOut)
          }
        >
          Sign out
        </button>
      </header>
      <main class={view.away && 'old'}>
        <div role="status" class="away">
          {view.away && <Away {...view.away} nowMs={view.shelf.nowMs} hasState={view.isLoaded} />}
        </div>
        {view.isLoaded ? <Route key={route} route={route} view={view} /> : <h1 class="faint">Looking at the shelf…</h1>}
        {(view.shelf.refused.includes('pods') || namespace !== '') && (
          <NamespaceForm now={namespace} onChoose={choose} />
        )}
      </main>
    </>
  );
}

function Route({ route, view }: { route: string; view: View }) {
  const [error] = useErrorBoundary() as [unknown, unknown];
  const [page = '', ...rest] = route.split('/');
  const id = rest.join('/');
  if (error)
    return <Failure text={`This view failed: ${error instanceof Error ? error.message : ''}. Reload the page.`} />;
  if (page === '') return <Overview view={view} />;
  if (page === 'day') return <DayPage view={view} />;
  if (page === 'phone') return <PhonePage />;
  const app = page === 'app' ? view.apps.find((one) => one.id === id) : undefined;
  if (app !== undefined) return <AppPage app={app} view={view} />;
  const board = page === 'board' ? view.status.boards.find(({ name }) => name === id) : undefined;
  return board === undefined ? <Heading text="This is not on the shelf" /> : <BoardPage board={board} view={view} />;
}

function Away({ sinceMs, board, nowMs, hasState }: NonNullable<View['away']> & { nowMs: number; hasState: boolean }) {
  return (
    <p class="notice warn">
      <b>{board === undefined ? "The cluster's API is away." : `No answer from ${board}, which served this page.`}</b>{' '}
      {/* The age changes each second, which a screen reader must not read out each time. */}
      {hasState && <span aria-live="off">This is the state of {spanText(nowMs - sinceMs)} ago. </span>}
      Still trying…
      {/* Each board has a certificate of its own, which a browser without the home's authority must be shown. */}
      {board !== undefined && nowMs - sinceMs > RELOAD_HINT_MS && ' If other apps work, reload this page.'}
    </p>
  );
}

/** For users whose rights end at a namespace. */
function NamespaceForm({ now, onChoose }: { now: string; onChoose: (namespace: string) => void }) {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    onChoose(new FormData(event.target as HTMLFormElement).get('namespace') as string);
  };
  return (
    <form class="card pad row" onSubmit={submit}>
      <label>
        Show the apps of one namespace <input name="namespace" defaultValue={now} pattern="[a-z0-9\-]*" />
      </label>
      <button>Show</button>
    </form>
  );
}
