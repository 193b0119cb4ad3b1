import { Buffer } from 'node:buffer';
import { isIpv6 } from '../address.ts';
import { parseDurationMs } from '../time.ts';
import { dns1123Label, dns1123Subdomain } from '../validation/names.ts';

/** Whether a string has a format that schemas may name (kube-openapi pkg/validation/strfmt). */
type Check = (text: string) => boolean;

const OCTET = '(?:\\d{1,3})';
const IPV4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);
const UUID = (version: string, variant: string): RegExp =>
  new RegExp(`^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`, 'i');
const ANY = '[0-9a-f]';
const HOSTNAME_PART = /^[\p{L}\p{S}0-9](?:[\p{L}\p{S}0-9-]{0,61}[\p{L}\p{S}0-9])?$/u;
const DURATION_WORDS =
  /^\d+\s*(?:ns|nano|nanos|nanosecond|nanoseconds|us|µs|micro|micros|microsecond|microseconds|ms|milli|millis|millisecond|milliseconds|s|sec|secs|second|seconds|m|min|mins|minute|minutes|h|hr|hrs|hour|hours|d|day|days|w|wk|wks|week|weeks)(?:\s|$)/i;
const DATE_TIME =
  /^\d{4}-(?:0\d|1[0-2])-(?:[0-2]\d|3[01])[Tt ](?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d+)?)?(?:[Zz]|[-+]\d\d:?\d\d)?$/;
const CARD =
  /^(?:4\d{12}(?:\d{3})?|5[1-5]\d{14}|(?:222[1-9]|22[3-9]\d|2[3-6]\d\d|27[01]\d|2720)\d{12}|6(?:011|5\d\d)\d{12}|3[47]\d{13}|3(?:0[0-5]|[68]\d)\d{11}|(?:2131|1800|35\d{3})\d{11}|6[27]\d{14})$/;

function byPattern(pattern: RegExp): Check {
  return (text) => pattern.test(text);
}

function isIpv4(text: string): boolean {
  return IPV4.test(text) && text.split('.').every((part) => Number(part) <= 255);
}

function isCidr(text: string): boolean {
  const [address = '', bits = '', ...more] = text.split('/');
  if (more.length > 0 || !/^\d{1,3}$/.test(bits)) return false;
  return isIpv4(address) ? Number(bits) <= 32 : isIpv6(address) && Number(bits) <= 128;
}

function isHostname(text: string): boolean {
  const parts = text.split('.');
  if (text.length > 255 || !parts.every((part) => HOSTNAME_PART.test(part))) return false;
  return parts.length === 1 || /^[\p{L}]{2,63}$/u.test(parts.at(-1) ?? '');
}

function isEmail(text: string): boolean {
  const address = /<([^<>]+)>\s*$/.exec(text)?.[1] ?? text.trim();
  return /^(?:[^\s@"(),:;<>[\\\]]+|"(?:[^"\\]|\\.)+")@(?:[^\s@"(),:;<>[\\\]]+|\[[^\]]+\])$/.test(address);
}

function isBase64(text: string): boolean {
  return /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=|[A-Za-z\d+/]{4})$/.test(text);
}

function isDate(text: string): boolean {
  const ms = Date.parse(`${text}T00:00:00Z`);
  return /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(text);
}

/** Whether the sum of digits with their weights leaves nothing. */
function isIsbn(text: string, length: 10 | 13): boolean {
  const digits = text.replaceAll(/[\s-]/g, '');
  if (!(length === 10 ? /^\d{9}[\dX]$/ : /^\d{13}$/).test(digits)) return false;
  const weight = (i: number): number => (length === 10 ? 10 - i : i % 2 === 0 ? 1 : 3);
  const sum = Array.from(digits).reduce((all, digit, i) => all + weight(i) * (digit === 'X' ? 10 : Number(digit)), 0);
  return sum % (length === 10 ? 11 : 10) === 0;
}

function isCreditCard(text: string): boolean {
  const digits = text.replaceAll(/\D/g, '');
  if (!CARD.test(digits)) return false;
  const sum = Array.from(digits)
    .toReversed()
    .reduce((all, digit, i) => {
      const value = Number(digit) * (i % 2 === 0 ? 1 : 2);
      return all + (value > 9 ? value - 9 : value);
    }, 0);
  return sum % 10 === 0;
}

/** By name without hyphens: `date-time` and `datetime` are one. */
const FORMATS: Readonly<Record<string, Check>> = {
  bsonobjectid: byPattern(/^[\dA-Fa-f]{24}$/),
  byte: isBase64,
  cidr: isCidr,
  creditcard: isCreditCard,
  date: isDate,
  datetime: byPattern(DATE_TIME),
  duration: (text) => parseDurationMs(text) !== null || DURATION_WORDS.test(text),
  email: isEmail,
  hexcolor: byPattern(/^#?(?:[\dA-Fa-f]{3}|[\dA-Fa-f]{6})$/),
  hostname: isHostname,
  ipv4: isIpv4,
  ipv6: isIpv6,
  isbn: (text) => isIsbn(text, 10) || isIsbn(text, 13),
  isbn10: (text) => isIsbn(text, 10),
  isbn13: (text) => isIsbn(text, 13),
  k8slongname: (text) => dns1123Subdomain(text).length === 0,
  k8sshortname: (text) => dns1123Label(text).length === 0,
  mac: byPattern(
    /^(?:[\dA-Fa-f]{2}([:-]))(?:[\dA-Fa-f]{2}\1){4,18}[\dA-Fa-f]{2}$|^(?:[\dA-Fa-f]{4}\.){2,9}[\dA-Fa-f]{4}$/,
  ),
  password: () => true,
  rgbcolor: (text) =>
    /^rgb\(\s*\d{1,3}\s*,\s*\d{1,3}\s*,\s*\d{1,3}\s*\)$/.test(text) &&
    [...text.matchAll(/\d+/g)].every(([part]) => Number(part) <= 255),
  ssn: byPattern(/^\d{3}[ -]?\d{2}[ -]?\d{4}$/),
  uri: (text) => text.startsWith('/') || URL.canParse(text),
  uuid: byPattern(UUID(ANY, ANY)),
  uuid3: byPattern(UUID('3', ANY)),
  uuid4: byPattern(UUID('4', '[89ab]')),
  uuid5: byPattern(UUID('5', '[89ab]')),
};

const NUMBER_FORMATS: Readonly<Record<string, readonly string[]>> = {
  integer: ['int32', 'int64'],
  number: ['float', 'double'],
};

/** Whether a format means something for a type; where it does not, upstream warns of it and goes on without. */
export function isKnownFormat(type: string | undefined, format: string): boolean {
  if (type === undefined || type === '' || type === 'string') return Object.hasOwn(FORMATS, format.replaceAll('-', ''));
  return NUMBER_FORMATS[type]?.includes(format) === true;
}

/** Whether a string has a format; an unknown format takes any. */
export function hasFormat(text: string, format: string): boolean {
  return FORMATS[format.replaceAll('-', '')]?.(text) ?? true;
}

/** Characters as Go counts them: code points. */
export function countCharacters(text: string): number {
  return Buffer.byteLength(text) === text.length ? text.length : Array.from(text).length;
}
