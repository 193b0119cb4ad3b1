import { type ZoneOffset, zoneOffset } from './time-zone.ts';
import { parseDurationMs } from './time.ts';

/** When a CronJob runs, read as upstream reads it (robfig/cron ParseStandard): other cron dialects are not understood. */
export interface CronSchedule {
  /** The first time after `afterMs`, milliseconds since 1970; undefined when there is none in five years. */
  next(afterMs: number): number | undefined;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const SEARCH_MS = 5 * 366 * 24 * HOUR_MS;

interface Field {
  readonly min: number;
  readonly max: number;
  readonly names?: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MINUTE: Field = { min: 0, max: 59 };
const HOUR: Field = { min: 0, max: 23 };
const DAY_OF_MONTH: Field = { min: 1, max: 31 };
const MONTH: Field = { min: 1, max: 12, names: MONTHS };
const DAY_OF_WEEK: Field = { min: 0, max: 6, names: DAYS };

const DESCRIPTORS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};

/** @param timeZone IANA name; UTC unless set. @throws Error with what upstream says, RangeError for an unknown time zone */
export function parseCronSchedule(text: string, timeZone = 'UTC'): CronSchedule {
  const zone = /^(?:CRON_)?TZ=(\S+)\s+(.*)$/.exec(text);
  if (zone !== null) return parseCronSchedule(zone[2] ?? '', zone[1]);
  if (text.trim() === '') throw new Error('empty spec string');
  if (text.startsWith('@every ')) return every(text);
  const spec = text.startsWith('@') ? DESCRIPTORS[text] : text;
  if (spec === undefined) throw new Error(`unrecognized descriptor: ${text}`);
  const parts = spec.trim().split(/\s+/);
  if (parts.length !== 5) throw new Error(`expected exactly 5 fields, found ${parts.length}: [${parts.join(' ')}]`);
  const [minute = '', hour = '', dayOfMonth = '', month = '', dayOfWeek = ''] = parts;
  return new Calendar(
    {
      minute: parseField(minute, MINUTE),
      hour: parseField(hour, HOUR),
      dayOfMonth: parseField(dayOfMonth, DAY_OF_MONTH),
      month: parseField(month, MONTH),
      dayOfWeek: parseField(dayOfWeek, DAY_OF_WEEK),
    },
    timeZone,
  );
}

/** At least a second, counted from the last run. */
function every(text: string): CronSchedule {
  const durationMs = parseDurationMs(text.slice('@every '.length));
  if (durationMs === null) throw new Error(`failed to parse duration ${text}`);
  const stepMs = Math.max(1000, Math.floor(durationMs / 1000) * 1000);
  return { next: (afterMs) => Math.floor(afterMs / 1000) * 1000 + stepMs };
}

interface Numbers {
  readonly numbers: ReadonlySet<number>;
  /** Whether it was a plain star: the other of the two days decides alone. */
  readonly isAny: boolean;
}

function parseField(text: string, field: Field): Numbers {
  const numbers = new Set<number>();
  let isAny = false;
  for (const part of text.split(',').filter((one) => one !== '')) {
    const [range = '', stepText, ...slashes] = part.split('/');
    const [firstText = '', lastText, ...hyphens] = range.split('-');
    if (hyphens.length > 0) throw new Error(`too many hyphens: ${part}`);
    if (slashes.length > 0) throw new Error(`too many slashes: ${part}`);
    const isStar = firstText === '*' || firstText === '?';
    const first = isStar ? field.min : parseNumber(firstText, field);
    const step = stepText === undefined ? 1 : parseNumber(stepText, { min: 0, max: 0 });
    const isOpen = isStar || (lastText === undefined && stepText !== undefined);
    const last = isOpen ? field.max : lastText === undefined ? first : parseNumber(lastText, field);
    if (first < field.min) throw new Error(`beginning of range (${first}) below minimum (${field.min}): ${part}`);
    if (last > field.max) throw new Error(`end of range (${last}) above maximum (${field.max}): ${part}`);
    if (first > last) throw new Error(`beginning of range (${first}) beyond end of range (${last}): ${part}`);
    if (step === 0) throw new Error(`step of range should be a positive number: ${part}`);
    for (let number = first; number <= last; number += step) numbers.add(number);
    isAny ||= isStar && step === 1;
  }
  return { numbers, isAny };
}

function parseNumber(text: string, { min, names }: Field): number {
  const named = names?.indexOf(text.toLowerCase()) ?? -1;
  if (named >= 0) return named + min;
  if (!/^\d+$/.test(text))
    throw new Error(`failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`);
  return Number(text);
}

interface Fields {
  readonly minute: Numbers;
  readonly hour: Numbers;
  readonly dayOfMonth: Numbers;
  readonly month: Numbers;
  readonly dayOfWeek: Numbers;
}

/**
 * Walks over real time and looks at the clock on the wall, so that a time that a change of clocks leaves out is left out,
 * and one that comes twice is met twice, as upstream has it.
 */
class Calendar implements CronSchedule {
  readonly #fields: Fields;
  readonly #offset: ZoneOffset;

  constructor(fields: Fields, timeZone: string) {
    this.#fields = fields;
    this.#offset = zoneOffset(timeZone);
  }

  next(afterMs: number): number | undefined {
    const { minute, hour } = this.#fields;
    let atMs = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
    while (atMs - afterMs < SEARCH_MS) {
      const wall = this.#read(atMs);
      const untilHourMs = (60 - wall.minute) * MINUTE_MS;
      // Not further than the last hour of the day, which a change of clocks may have moved.
      if (!this.#fields.month.numbers.has(wall.month) && wall.day < 27) atMs += (27 - wall.day) * 24 * HOUR_MS;
      else if (!this.#isDay(wall)) atMs += untilHourMs + Math.max(0, 22 - wall.hour) * HOUR_MS;
      else if (!hour.numbers.has(wall.hour)) atMs += untilHourMs;
      else if (!minute.numbers.has(wall.minute)) atMs += MINUTE_MS;
      else return atMs;
    }
    return undefined;
  }

  #read(atMs: number): { month: number; day: number; weekday: number; hour: number; minute: number } {
    const wall = new Date(atMs + this.#offset(atMs));
    return {
      month: wall.getUTCMonth() + 1,
      day: wall.getUTCDate(),
      weekday: wall.getUTCDay(),
      hour: wall.getUTCHours(),
      minute: wall.getUTCMinutes(),
    };
  }

  #isDay({ month, day, weekday }: { month: number; day: number; weekday: number }): boolean {
    const { dayOfMonth, dayOfWeek } = this.#fields;
    if (!this.#fields.month.numbers.has(month)) return false;
    const [isDate, isWeekday] = [dayOfMonth.numbers.has(day), dayOfWeek.numbers.has(weekday)];
    return dayOfMonth.isAny || dayOfWeek.isAny ? isDate && isWeekday : isDate || isWeekday;
  }
}
