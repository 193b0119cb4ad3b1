import type { Problem } from './shelf-status.ts';
import type { Notice } from './webhook.ts';

/** Problems in words, by a key that stays the same while the problem lasts. */
export type ProblemSet = Readonly<Record<string, string>>;

const PROBLEMS_MAX = 200;
const TEXT_LENGTH_MAX = 300;
/** ntfy makes an attachment of more than 4,096 bytes. */
const LINES_MAX = 10;

/** A problem's key leaves out ages, counts and the details after them. */
export function problemSet(problems: readonly Problem[]): ProblemSet {
  return Object.fromEntries(
    problems
      .slice(0, PROBLEMS_MAX)
      .map(({ about, text }) => [
        `${about}: ${/^[^\d(:]{0,60}/.exec(text)?.[0] ?? ''}`,
        `${about}: ${text}`.replaceAll(/\p{Cc}/gu, ' ').slice(0, TEXT_LENGTH_MAX),
      ]),
  );
}

/**
 * The message that is due, and the problems that the owner knows of afterwards. A problem comes or goes only when two looks in a
 * row agree, so that one that flickers sends nothing.
 */
export function planNotice(
  told: ProblemSet,
  before: ProblemSet,
  now: ProblemSet,
): { notice: Notice; told: ProblemSet } | undefined {
  const came = Object.entries(now).filter(([key]) => key in before && !(key in told));
  const isOver = ([key]: readonly [string, string]): boolean => !(key in before) && !(key in now);
  const went = Object.entries(told).filter(isOver);
  if (came.length + went.length === 0) return undefined;
  const lines = [...came.map(([, text]) => text), ...went.map(([, text]) => `Over: ${text}`)];
  const more = lines.length > LINES_MAX ? [`and ${lines.length - LINES_MAX} more: bramble status`] : [];
  return {
    notice: {
      text: [...lines.slice(0, LINES_MAX), ...more].join('\n'),
      came: came.map(([, text]) => text),
      went: went.map(([, text]) => text),
    },
    told: Object.fromEntries([...Object.entries(told).filter((entry) => !isOver(entry)), ...came]),
  };
}
