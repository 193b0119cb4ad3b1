import type { ExecResult } from '../host/exec.ts';

/** Reads what restic 0.14 to 0.18 prints. */

/** Since restic 0.17; before, only its words tell. */
const NO_REPOSITORY = 10;
const ENOENT = 2;
const MISSING = /no such file|does not exist|doesn't exist|not found|NotFound|NoSuchKey|\b404\b/i;
/** restic 0.18 asks for a missing bucket again and again until it is stopped. `restic init` makes the bucket. */
const NO_BUCKET = /NoSuchBucket|specified bucket does not exist/;
/** S3 says of a wrong key that it "does not exist in our records". */
const WRONG_KEY = /access key|in our records/i;

/** A line that `--json` prints. */
interface Line {
  readonly message_type?: string;
  readonly message?: string;
  readonly snapshot_id?: string;
  readonly item?: string;
  /** `message` since restic 0.17; before, the fields of Go's error. */
  readonly error?: { readonly message?: string; readonly Err?: unknown } | null;
}

/** Whether restic found no repository. A place that refuses restic, or does not answer, is not an empty one. */
export function isMissingRepository({ code, stderr }: ExecResult): boolean {
  const why = /unable to open config file: (.*)/.exec(stderr)?.[1] ?? '';
  if (code === NO_REPOSITORY || (code !== 0 && NO_BUCKET.test(stderr))) return true;
  return code !== 0 && MISSING.test(why) && !WRONG_KEY.test(why);
}

/** The id of the copy that `restic backup --json` made. */
export function snapshotIdOf(stdout: string): string | undefined {
  return stdout
    .split('\n')
    .map((line) => jsonOf(line)?.snapshot_id)
    .findLast((id) => id !== undefined);
}

/** The files that `restic backup --json` could not read, without those that were deleted while it ran. */
export function unreadableFiles(stderr: string): readonly string[] {
  const items = stderr.split('\n').flatMap((text) => {
    const { message_type: type, item, error } = jsonOf(text) ?? {};
    const isGone = error?.Err === ENOENT || /no such file/.test(error?.message ?? '');
    return type === 'error' && item !== undefined && !isGone ? [item] : [];
  });
  return [...new Set(items)];
}

/** Why restic failed, as one line without JSON and without the password of a URL. */
export function lastWords({ code, stderr }: ExecResult): string {
  const lines = stderr.split('\n').flatMap((text) => {
    const line = jsonOf(text);
    const words = line === undefined ? text : (line.message ?? line.error?.message ?? `cannot read ${line.item}`);
    return words.split('\n').filter((one) => one.trim() !== '' && !one.startsWith('Is there a repository'));
  });
  return lines.length === 0 ? `ended with ${code}` : withoutPassword(lines.slice(-3).join('; ')).slice(0, 500);
}

/** The text without the `user:password@` of its URLs. */
export function withoutPassword(text: string): string {
  return text.replaceAll(/:\/\/[^/\s]*@/g, '://');
}

function jsonOf(text: string): Line | undefined {
  try {
    return text.startsWith('{') ? (JSON.parse(text) as Line) : undefined;
  } catch {
    return undefined;
  }
}
