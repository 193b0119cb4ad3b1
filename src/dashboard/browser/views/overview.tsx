import type { Problem } from '../../../shelf/status/shelf-status.ts';
import { useReading } from '../data/hooks.ts';
import type { View } from '../data/view.ts';
import { Apps } from './apps.tsx';
import { BoardCard } from './board-card.tsx';
import { capitalized, Heading, Section, Step } from './parts.tsx';
import { counted } from './words.ts';

const PROBLEMS_SHOWN = 6;

/** The first page: whether all is well, the boards, the apps. On a phone the apps come first. */
export function Overview({ view }: { view: View }) {
  const { boards, problems } = view.status;
  const narrow = matchMedia('(max-width: 44rem)');
  const isPhone = useReading(narrow, 'change', () => narrow.matches);
  const ready = boards.filter(({ isReady }) => isReady).length;
  const running = view.apps.reduce((sum, { pods }) => sum + pods.length, 0);
  const facts = [counted(view.apps.length, 'app'), counted(running, 'pod')];
  if (boards.length > 0) facts.unshift(`${ready} of ${counted(boards.length, 'board')} running`);
  return (
    <>
      <div class="hero" aria-live="polite">
        <Heading {...verdictOf(view)} />
        <p class="faint" aria-live="off">
          {facts.join(' · ')}
        </p>
      </div>
      {problems.length > 0 && <Problems problems={problems} view={view} />}
      {isPhone && <Apps view={view} />}
      {boards.length > 0 && (
        <Section title="Boards">
          <ul class="boards">
            {boards.map((board) => (
              <li key={board.name}>
                <BoardCard board={board} view={view} />
              </li>
            ))}
          </ul>
        </Section>
      )}
      {!isPhone && <Apps view={view} />}
    </>
  );
}

function verdictOf({ away, status: { problems }, shelf: { refused } }: View) {
  if (away !== undefined) return { text: 'Waiting for the shelf', tone: 'idle' } as const;
  if (problems.length > 0)
    return {
      text: `${counted(problems.length, 'thing')} ${problems.length === 1 ? 'needs' : 'need'} a look`,
      tone: 'warn',
    } as const;
  if (refused.includes('pods')) return { text: 'You may not see all of the shelf', tone: 'idle' } as const;
  return { text: refused.includes('nodes') ? 'Your apps are well' : 'All is well', tone: 'good' } as const;
}

/** One sentence for each problem, with the step that mends it. */
export function Problems({ problems, view }: { problems: readonly Problem[]; view: View }) {
  const list = (some: readonly Problem[]) => (
    <ul class="problems">
      {some.map(({ about, text, plain, next }) => (
        <li>
          <p>
            <a href={pageOf(about, view)}>{capitalized(about)}</a>: {plain ?? text}
          </p>
          {plain !== undefined && <p class="step">{text}</p>}
          {next !== '' && <Step text={next} />}
        </li>
      ))}
    </ul>
  );
  return (
    <Section title="What is wrong">
      {list(problems.slice(0, PROBLEMS_SHOWN))}
      {problems.length > PROBLEMS_SHOWN && (
        <details>
          <summary>{problems.length - PROBLEMS_SHOWN} more</summary>
          {list(problems.slice(PROBLEMS_SHOWN))}
        </details>
      )}
    </Section>
  );
}

/** The page of the board or app that a problem is about. */
export function pageOf(about: string, { apps }: View): string | undefined {
  const [kind, subject = ''] = about.split(' ');
  if (kind === 'board') return `#/board/${subject}`;
  const [namespace, name] = subject.split('/');
  const owns = (app: View['apps'][number]): boolean =>
    app.namespace === namespace && app.pods.some(({ metadata }) => metadata?.name === name);
  const app = kind === 'pod' ? apps.find(owns) : undefined;
  return app && `#/app/${app.id}`;
}
