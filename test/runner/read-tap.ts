/** The outcome of one test file. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** Title and reason of each test that was skipped. */
  readonly skipped: readonly string[];
  /** The file's comments and each failure with its details: the lines that a person wants to see. */
  readonly shown: readonly string[];
}

/** Lines of a failure's details that are shown. */
const DETAIL_LINES_MAX = 80;

/** Reads what a tap file printed. A file that exits with an error or without its summary has failed, whatever it counted. */
export function readTap(text: string, exitCode: number): Outcome {
  const lines = text.split('\n');
  const summary = lines.findLast((line) => line.startsWith('# { total: '));
  const count = (word: string): number => Number(new RegExp(`\\b${word}: (\\d+)`).exec(summary ?? '')?.[1] ?? 0);
  const skipped = lines.filter((line) => /^\s*(ok \d+|1\.\.0) .*# SKIP|^1\.\.0 # SKIP/.test(line));
  const isBroken = exitCode !== 0 || (summary === undefined && skipped.length === 0);
  const shown = lines.flatMap((line, at) => {
    if (/^\s*not ok /.test(line)) return [line, ...detailsAfter(lines, at)];
    return /^\s*# (?!Subtest|time=|\{ total: )/.test(line) ? [line.trim()] : [];
  });
  return {
    passed: count('pass'),
    failed: Math.max(count('fail'), Number(isBroken)),
    skipped: skipped.map((line) => line.replace(/^\s*(ok \d+ - |1\.\.0 )/, '')),
    shown: isBroken && count('fail') === 0 ? lines.slice(-DETAIL_LINES_MAX) : shown,
  };
}

/** The YAML block below a test point. */
function detailsAfter(lines: readonly string[], at: number): readonly string[] {
  const start = lines[at + 1] ?? '';
  if (start.trim() !== '---') return [];
  const block = lines.slice(at + 1, at + 1 + DETAIL_LINES_MAX);
  const end = block.indexOf(start.replace('---', '...'));
  return end === -1 ? block : block.slice(0, end + 1);
}
