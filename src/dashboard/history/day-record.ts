import { type Curve, type Day, HEAT, type Mark, SHARES } from '../messages.ts';
import type { BoardMetrics } from './board-metrics.ts';

export const STEP_MS = 5 * 60_000;
const STEPS = 288;
/** For each kind, so that a pod that crashes all day does not push out a pulled plug. */
const MARKS_MAX = 100;
const MARK_LENGTH_MAX = 200;

/** Rings of one day: step number `n` is at `n % STEPS`, and counts only while `steps` says `n` there. */
interface Rings {
  readonly steps: Uint32Array;
  readonly heat: Float32Array;
  readonly load: Float32Array;
  readonly memory: Float32Array;
}

/** The last day in memory: 4.6 KB for each board, and the marks. */
export class DayRecord {
  readonly #boards = new Map<string, Rings>();
  readonly #marks = new Map<Mark['kind'], readonly Mark[]>();

  /** A step keeps the highest of its values. */
  put(board: string, atMs: number, metrics: BoardMetrics): void {
    const ring = (): Float32Array => new Float32Array(STEPS);
    const rings = this.#boards.get(board) ?? {
      steps: new Uint32Array(STEPS),
      heat: ring(),
      load: ring(),
      memory: ring(),
    };
    this.#boards.set(board, rings);
    const step = Math.floor(atMs / STEP_MS);
    const at = step % STEPS;
    const isNew = rings.steps[at] !== step;
    const keep = (values: Float32Array, value: number): void => {
      const before = values[at] ?? NaN;
      if (isNew || Number.isNaN(before) || value > before) values[at] = value;
    };
    keep(rings.heat, metrics[HEAT] ?? NaN);
    keep(rings.load, 100 * (metrics[SHARES.load] ?? NaN));
    keep(rings.memory, 100 * (metrics[SHARES.memory] ?? NaN));
    rings.steps[at] = step;
  }

  mark({ atMs, kind, board, text }: Mark): void {
    const marks = this.#marks.get(kind) ?? [];
    const mark = { atMs, kind, board, text: text.slice(0, MARK_LENGTH_MAX) };
    if (marks.some((one) => one.atMs === atMs && one.text === mark.text)) return;
    this.#marks.set(kind, [...marks, mark].slice(-MARKS_MAX));
  }

  forget(board: string): void {
    this.#boards.delete(board);
  }

  day(nowMs: number): Day {
    const first = Math.floor(nowMs / STEP_MS) - STEPS + 1;
    const steps = Array.from({ length: STEPS }, (_, index) => first + index);
    const boards = Array.from(this.#boards, ([name, rings]) => {
      const curve = (values: Float32Array): Curve =>
        steps.map((step) => {
          const value = rings.steps[step % STEPS] === step ? (values[step % STEPS] ?? NaN) : NaN;
          return Number.isNaN(value) ? null : Math.round(value * 10) / 10;
        });
      return [name, { heat: curve(rings.heat), load: curve(rings.load), memory: curve(rings.memory) }] as const;
    });
    const marks = [...this.#marks.values()].flat().filter(({ atMs }) => atMs >= first * STEP_MS);
    return {
      timesMs: steps.map((step) => step * STEP_MS),
      boards: Object.fromEntries(boards),
      marks: marks.toSorted((a, b) => b.atMs - a.atMs),
    };
  }
}
