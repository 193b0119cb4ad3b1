import { useState } from 'preact/hooks';
import { CONSOLE } from '../../../api/board-console.ts';
import type { Lease } from '../../../api/objects.ts';
import { type AppFate, ifLost, leaseListPath } from '../../../shelf/status/if-lost.ts';
import type { BoardStatus } from '../../../shelf/status/shelf-status.ts';
import { useList, useMay } from '../data/hooks.ts';
import { titleOf, type View } from '../data/view.ts';
import { Terminal } from '../terminal/terminal.tsx';
import { BoardCard } from './board-card.tsx';
import { Curves, useDay } from './day-page.tsx';
import { Problems } from './overview.tsx';
import { capitalized, Heading, Section, State, Step } from './parts.tsx';
import { PodTable } from './pod-table.tsx';

const FATES = {
  stops: ['bad', 'Stops'],
  moves: ['warn', 'Moves'],
  'goes on': ['good', 'Goes on'],
} as const;

export function BoardPage({ board, view }: { board: BoardStatus; view: View }) {
  const { name, version, writtenBytesPerDay: written } = board;
  const problems = view.status.problems.filter(({ about }) => about === `board ${name}`);
  const pods = view.apps.flatMap((app) => app.pods.filter(({ spec }) => spec?.nodeName === name));
  const day = useDay(view).value;
  return (
    <>
      <div class="hero">
        <Heading text={`Board ${name}`} />
        <p class="faint">
          Kubernetes {version}
          {written !== null && ` · writes ${(written / 1e9).toFixed(1)} GB a day to its card`}
        </p>
      </div>
      {problems.length > 0 && <Problems problems={problems} view={view} />}
      <div class="beside">
        <Section title="Now">
          <BoardCard board={board} view={view} isAlone />
        </Section>
        {board.isReady && <Forecast board={name} view={view} />}
      </div>
      <Console board={name} />
      {pods.length > 0 && (
        <Section title="Pods">
          <PodTable pods={pods} view={view} linksTo="app" />
        </Section>
      )}
      {day && (
        <Section title="The last day">
          <Curves day={{ ...day, marks: day.marks.filter((mark) => mark.board === name) }} boards={[name]} />
        </Section>
      )}
    </>
  );
}

function Forecast({ board, view }: { board: string; view: View }) {
  const [lease] = useList<Lease>(leaseListPath(board));
  const { summary, notes, apps } = ifLost(board, { ...view, lease });
  return (
    <Section title="What if I pull this plug?">
      <div class="card forecast">
        <div class="pad">
          <p class="lead">{summary}</p>
          {notes.map((note) => (
            <p class="faint">{note}</p>
          ))}
        </div>
        <ul>
          {apps.map((one) => (
            <Fate key={one.app.id} {...one} view={view} />
          ))}
        </ul>
      </div>
    </Section>
  );
}

function Fate({ app, fate, text, next, view }: AppFate & { view: View }) {
  const [tone, word] = FATES[fate];
  return (
    <li>
      <State tone={tone}>{word}</State>
      <a href={`#/app/${app.id}`}>{titleOf(app, view)}</a>
      <div>
        <p>{capitalized(text)}.</p>
        {next !== '' && <Step text={next} />}
      </div>
    </li>
  );
}

function Console({ board }: { board: string }) {
  const [isOpen, setOpen] = useState(false);
  if (!useMay('create', `nodes/${CONSOLE}`, { name: board })) return null;
  const button = <button onClick={() => setOpen(!isOpen)}>{isOpen ? 'Close console' : 'Open console'}</button>;
  return (
    <Section title="Console" aside={button}>
      {isOpen ? (
        <Terminal path={`/api/v1/nodes/${board}/${CONSOLE}`} refusal="The board refused: is its console turned off?" />
      ) : (
        <p class="faint">A root shell on {board} itself. The board notes who opens one.</p>
      )}
    </Section>
  );
}
