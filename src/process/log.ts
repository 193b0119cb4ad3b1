import { inspect } from 'node:util';
import { type Logger, pino } from 'pino';
import { errorFields } from './error-fields.ts';
import { RepeatLimit } from './repeat-limit.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Structured log lines: a constant message and fields. Never a secret, a token or a key among the fields. A warning or
 * error that repeats is written ever more rarely, with `again`: how often it came since.
 */
export interface Log {
  debug(message: string, fields?: Fields): void;
  info(message: string, fields?: Fields): void;
  warn(message: string, fields?: Fields): void;
  /** An Error goes under `error`, logged once, where it is finally handled. Its stack is printed if it is a defect. */
  error(message: string, fields?: Fields): void;
  /** The same log with a `part` of its own. */
  part(name: string): Log;
}

const LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

/** A log of one part on standard output as JSON lines; journald adds the time. Level from BRAMBLE_LOG_LEVEL, else info. */
export function createLog(part: string): Log {
  const level = LEVELS.find((one) => one === process.env['BRAMBLE_LOG_LEVEL']) ?? 'info';
  const root = pino({
    level,
    base: null,
    formatters: { level: (label) => ({ level: label }) },
    serializers: { error: (error: unknown) => errorFields(error, level === 'debug') },
    redact: { paths: ['token', 'password', 'secret', 'authorization', '*.token', '*.password'], censor: '[redacted]' },
  });
  return wrap(root, part, new RepeatLimit());
}

/** @param root carries no part: a child of a child would print two */
function wrap(root: Logger, name: string, repeats: RepeatLimit): Log {
  const logger = root.child({ part: name });
  const limited = (level: 'warn' | 'error', message: string, fields: Fields): void => {
    const again = repeats.admit(lineKey(name, message, fields), performance.now());
    if (again !== undefined) logger[level](again === 0 ? fields : { ...fields, again }, message);
  };
  return {
    debug: (message, fields) => logger.debug(fields ?? {}, message),
    info: (message, fields) => logger.info(fields ?? {}, message),
    warn: (message, fields) => limited('warn', message, fields ?? {}),
    error: (message, fields) => limited('error', message, fields ?? {}),
    part: (inner) => wrap(root, `${name}/${inner}`, repeats),
  };
}

/** Lines that say the same but for how long, how many and which port, share a key. */
function lineKey(name: string, message: string, fields: Fields): string {
  const texts = Object.entries(fields).map(([key, value]) => {
    if (typeof value === 'number' || typeof value === 'bigint') return key;
    return value instanceof Error ? value.message.replaceAll(/\d+/g, '0') : inspect(value);
  });
  return [name, message, ...texts].join('\n');
}

/** Says nothing: for tests. */
export const silentLog: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  part: () => silentLog,
};
