import type { BoardUsage } from './board-usage.ts';

/** A board at rest. */
export interface RestFigures extends Pick<BoardUsage, 'model' | 'kernel' | 'release'> {
  readonly role: 'control' | 'worker';
  readonly memoryMb: number;
  /** Percent of one core, and resident MB. A part that started again meanwhile is left out. */
  readonly parts: Readonly<Record<string, { readonly percent: number; readonly mb: number }>>;
  readonly writtenMbPerDay: number | undefined;
}

const DAY_SECONDS = 86_400;

/** The figures between two readings of a board. @throws Error when it has restarted between them */
export function restFigures(isControl: boolean, before: BoardUsage, after: BoardUsage): RestFigures {
  const seconds = after.seconds - before.seconds;
  if (seconds <= 0) throw new Error('a board has restarted during the measurement');
  const parts = Object.entries(after.parts).flatMap(([name, { cpuSeconds, residentBytes }]) => {
    const spent = cpuSeconds - (before.parts[name]?.cpuSeconds ?? Infinity);
    return spent < 0 ? [] : [[name, { percent: (100 * spent) / seconds, mb: residentBytes / 1e6 }] as const];
  });
  const written = (after.writtenBytes ?? NaN) - (before.writtenBytes ?? NaN);
  const { model, kernel, release } = after;
  return {
    role: isControl ? 'control' : 'worker',
    model,
    kernel,
    release,
    memoryMb: after.memoryBytes / 1e6,
    parts: Object.fromEntries(parts),
    writtenMbPerDay: Number.isNaN(written) ? undefined : (written * DAY_SECONDS) / seconds / 1e6,
  };
}
