import type { CoreEvent } from '../../../api/objects.ts';
import { claimNamesOf } from '../../../api/persistent-volume.ts';
import { summarizeClaims } from '../../../shelf/claims/claim-list.ts';
import type { App } from '../../../shelf/status/apps.ts';
import { spanText } from '../../../shelf/status/ago.ts';
import { useList } from '../data/hooks.ts';
import { titleOf, type View } from '../data/view.ts';
import { AppActions } from './app-actions.tsx';
import { AppState, Icon } from './apps.tsx';
import { Inside } from './inside.tsx';
import { pageOf, Problems } from './overview.tsx';
import { BoardLink, Heading, Section, State, Table } from './parts.tsx';
import { PodTable } from './pod-table.tsx';

const EVENTS_SHOWN = 12;

export function AppPage({ app, view }: { app: App; view: View }) {
  const title = titleOf(app, view);
  const tiles = view.tiles.filter((tile) => tile.app?.id === app.id);
  const problems = view.status.problems.filter(({ about }) => pageOf(about, view) === `#/app/${app.id}`);
  return (
    <>
      <div class="hero row">
        <Icon title={title} hue={view.hueOf(app.name)} url={tiles[0]?.icon} />
        <div class="grows">
          <Heading text={title} />
          <p class="row">
            <AppState app={app} view={view} />
            <span class="faint">
              {app.kind} {app.name} in {app.namespace}
            </span>
            {tiles.map(({ href, place }) => (
              <a href={href} target={href && '_blank'} rel="noopener noreferrer">
                {place}
              </a>
            ))}
          </p>
        </div>
        <AppActions app={app} />
      </div>
      {problems.length > 0 && <Problems problems={problems} view={view} />}
      <Section title="Replicas">
        {app.pods.length > 0 ? (
          <PodTable pods={app.pods} view={view} linksTo="board" />
        ) : (
          <p class="faint">None runs now.</p>
        )}
      </Section>
      <Data app={app} view={view} />
      <Inside app={app} view={view} />
      <Events app={app} nowMs={view.shelf.nowMs} />
    </>
  );
}

/** Where the app's claims are, and their last backups. */
function Data({ app, view: { shelf } }: { app: App; view: View }) {
  const template = (app.workload as { spec?: { template?: App['pods'][number] } } | undefined)?.spec?.template;
  const names = new Set(
    [...app.pods, ...(template ? [template] : [])].flatMap((pod) => [...claimNamesOf(pod).values()]),
  );
  const claims = shelf.claims.filter(
    ({ metadata }) => metadata?.namespace === app.namespace && names.has(metadata.name ?? ''),
  );
  if (claims.length === 0) return null;
  const isKnown = !shelf.refused.includes('volumes') && !shelf.refused.includes('nodes');
  const rows = summarizeClaims({ ...shelf, claims }).map(({ name, boards, size, storageClass, lastCopy }) => [
    name,
    <span class="row">{boards.length === 0 ? '–' : boards.map((board) => <BoardLink name={board} />)}</span>,
    size,
    storageClass,
    lastCopy === null ? (
      <State tone={isKnown ? 'warn' : 'idle'}>{isKnown ? 'Never' : 'Not known'}</State>
    ) : (
      `${spanText(shelf.nowMs - Date.parse(lastCopy))} ago`
    ),
  ]);
  return (
    <Section title="Data">
      <Table label="Data" headings={['Claim', 'Kept on', 'Size', 'Class', 'Last backup']} rows={rows} />
    </Section>
  );
}

function Events({ app, nowMs }: { app: App; nowMs: number }) {
  const about = new Set([app.workload, ...app.pods].map((object) => object?.metadata?.uid ?? ''));
  for (const pod of app.pods) for (const { uid } of pod.metadata?.ownerReferences ?? []) about.add(uid);
  const timeOf = ({ lastTimestamp, eventTime, metadata }: CoreEvent): number =>
    Date.parse(lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '');
  const events = useList<CoreEvent>(`/api/v1/namespaces/${app.namespace}/events`)
    .filter(({ involvedObject: { uid } }) => uid !== undefined && about.has(uid))
    .toSorted((a, b) => timeOf(b) - timeOf(a));
  if (events.length === 0) return null;
  return (
    <Section title="Events">
      <ul class="card timeline">
        {events.slice(0, EVENTS_SHOWN).map((event) => (
          <li>
            <span class="faint">{spanText(nowMs - timeOf(event))} ago</span>
            <State tone={event.type === 'Warning' ? 'warn' : 'idle'}>{event.reason}</State>
            <span>{event.message}</span>
          </li>
        ))}
      </ul>
    </Section>
  );
}
