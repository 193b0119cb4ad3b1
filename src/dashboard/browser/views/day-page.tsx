import { useRef } from 'preact/hooks';
import type { Day, Mark } from '../../messages.ts';
import { call } from '../data/api.ts';
import { useAnswer, useReading, useWork } from '../data/hooks.ts';
import type { View } from '../data/view.ts';
import { lineColour } from './line-colour.ts';
import { Failure, Heading, Section, State, type Tone } from './parts.tsx';
import { timeOfDay } from './words.ts';

const REFRESH_MS = 60_000;
const CURVES = [
  ['heat', 'Heat', '°C'],
  ['load', 'Load', '%'],
  ['memory', 'Memory', '%'],
] as const;
const MARKS: Readonly<Record<Mark['kind'], [Tone, string]>> = {
  lost: ['bad', 'Lost'],
  back: ['good', 'Back'],
  failover: ['idle', 'Failover'],
  restart: ['warn', 'Restart'],
  health: ['warn', 'Health'],
};

/** The last day, read again each minute and when a board comes or goes. */
export function useDay({ shelf, lost }: View) {
  return useAnswer(async () => call<Day>('/page/history'), [Math.floor(shelf.nowMs / REFRESH_MS), lost.size]);
}

export function DayPage({ view }: { view: View }) {
  const { value: day, failure } = useDay(view);
  return (
    <>
      <div class="hero">
        <Heading text="The last day" />
        <p class="faint">Kept in memory by the board that serves this page, since its last start.</p>
      </div>
      <Failure text={failure} />
      {day && (
        <Section title="Curves">
          <Curves day={day} boards={view.status.boards.map(({ name }) => name)} />
        </Section>
      )}
      {day && (
        <Section title="What happened">
          <ul class="card timeline">
            {day.marks.length === 0 && <li>Nothing.</li>}
            {day.marks.map(({ atMs, kind, text }) => (
              <li>
                <span class="faint">{timeOfDay(atMs)}</span>
                <State tone={MARKS[kind][0]}>{MARKS[kind][1]}</State>
                <span>{text}</span>
              </li>
            ))}
          </ul>
        </Section>
      )}
    </>
  );
}

export function Curves({ day, boards }: { day: Day; boards: readonly string[] }) {
  return (
    <div class="curves">
      {CURVES.map(([curve, title, unit]) => (
        <Chart
          day={day}
          boards={boards.filter((name) => Object.hasOwn(day.boards, name))}
          {...{ curve, title, unit }}
        />
      ))}
    </div>
  );
}

interface ChartProps {
  readonly day: Day;
  readonly boards: readonly string[];
  readonly curve: (typeof CURVES)[number][0];
  readonly title: string;
  readonly unit: string;
}

function Chart({ day, boards, curve, title, unit }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const scheme = matchMedia('(prefers-color-scheme: dark)');
  const isDark = useReading(scheme, 'change', () => scheme.matches);
  const series = boards.map((name) => ({ name, values: day.boards[name]?.[curve] ?? [] }));
  const highest = series.map(({ values }) => Math.max(...values.filter((value) => value !== null)));
  useWork(
    async (signal) => {
      const { drawChart } = await import('./draw-chart.ts');
      if (box.current !== null && !signal.aborted) drawChart(box.current, { day, series, unit }, signal);
    },
    [day.timesMs, boards.join(), isDark],
  );
  if (!highest.some(Number.isFinite)) return <p class="card pad faint">{title}: no board has told any yet.</p>;
  return (
    <div class="card pad">
      <div class="section-head">
        <h3>{title}</h3>
        <ul class="legend small" aria-label={`Highest ${title.toLowerCase()}`}>
          {series.map(({ name }, index) => (
            <li>
              <i style={{ background: lineColour(index) }} />
              {name}{' '}
              <span class="faint">
                {Number.isFinite(highest[index]) ? `≤ ${Math.ceil(highest[index] ?? 0)} ${unit}` : '–'}
              </span>
            </li>
          ))}
        </ul>
      </div>
      <div ref={box} class="chart" role="img" aria-label={`${title} over the last day`} />
    </div>
  );
}
