import Plot from 'uplot';
import type { Curve, Day } from '../../messages.ts';
import { lineColour } from './line-colour.ts';
import { timeOfDay } from './words.ts';

interface Chart {
  readonly day: Day;
  readonly series: readonly { readonly name: string; readonly values: Curve }[];
  readonly unit: string;
}

const MARK_COLOURS = { lost: '--bad', back: '--good', failover: '--faint', restart: '--warn', health: '--warn' };

/** Draws curves, with a notch for each mark, until aborted. The one file that knows uPlot. */
export function drawChart(box: HTMLElement, { day, series, unit }: Chart, signal: AbortSignal): void {
  const style = getComputedStyle(box);
  const colour = (name: string): string => style.getPropertyValue(name);
  const axis = { stroke: colour('--faint'), font: `12px ${style.fontFamily}`, ticks: { show: false } };
  const drawMarks = (plot: Plot): void => {
    const { top, height, left, width } = plot.bbox;
    for (const { atMs, kind, board } of day.marks) {
      const x = Math.min(plot.valToPos(atMs, 'x', true), left + width);
      const length = kind === 'lost' ? height : 8 * devicePixelRatio;
      plot.ctx.fillStyle = colour(MARK_COLOURS[kind]);
      plot.ctx.fillRect(x, top + height - length, (kind === 'lost' ? 1 : 2) * devicePixelRatio, length);
      if (kind !== 'lost') continue;
      Object.assign(plot.ctx, {
        font: `${11 * devicePixelRatio}px ${style.fontFamily}`,
        textAlign: 'right',
        textBaseline: 'bottom',
      });
      plot.ctx.fillText(`${board} lost`, x + devicePixelRatio, top - devicePixelRatio);
    }
  };
  const size = () => ({ width: box.clientWidth, height: box.clientHeight });
  const plot = new Plot(
    {
      ...size(),
      ms: 1,
      legend: { show: false },
      cursor: { show: false },
      scales: { y: { range: (_plot, min, max) => (unit === '%' ? [0, 100] : [Math.min(30, min), Math.max(85, max)]) } },
      axes: [
        { ...axis, grid: { show: false }, size: 28, space: 90, values: (_plot, times) => times.map(timeOfDay) },
        {
          ...axis,
          grid: { stroke: colour('--line'), width: 1 },
          space: 24,
          values: (_plot, values) => values.map((value) => `${value} ${unit}`),
        },
      ],
      series: [
        {},
        ...series.map(({ name, values }, index) => {
          // A value without neighbours makes no line, so it gets a point.
          const lone = values.flatMap((value, at) =>
            value !== null && (values[at - 1] ?? values[at + 1] ?? null) === null ? [at] : [],
          );
          const stroke = lineColour(index);
          return { label: name, stroke, width: 1.5, points: { show: false, filter: lone, fill: stroke } };
        }),
      ],
      hooks: { draw: [drawMarks] },
    },
    [[...day.timesMs], ...series.map(({ values }) => [...values])],
    box,
  );
  const sizes = new ResizeObserver(() => plot.setSize(size()));
  sizes.observe(box);
  signal.addEventListener('abort', () => {
    sizes.disconnect();
    plot.destroy();
  });
}
