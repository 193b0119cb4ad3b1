import { parsePool } from '../api/address-pool.ts';
import { isIpv4 } from '../api/address.ts';
import type { Taint } from '../api/objects.ts';
import { labelValue, qualifiedName } from '../api/validation/names.ts';
import type { Schema } from './schema.ts';
import { isCountry, isOwnLabel, isSshKey, isThresholds, isTimezone, isWebAddress } from './text-checks.ts';

const WORD = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const NUMBER = '(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const IPV4 = `(${NUMBER}\\.){3}${NUMBER}`;
const DOMAIN = /^(?=.{1,254}$)(\*\.)?\w[-\w]{0,62}(\.\w[-\w]{0,62})*\.?$/;

/** A text. @param what completes "must be …" @param rule a pattern, or a test that only bramble.yaml is held to */
export function text(what: string, rule: RegExp | ((text: string) => boolean)): Schema<string> {
  return {
    type: 'string',
    'x-expected': what,
    ...(rule instanceof RegExp ? { pattern: rule.source } : { accepts: rule }),
  };
}

/** One of some words. */
export function oneOf<const T extends string>(...words: readonly T[]): Schema<T> {
  return { type: 'string', enum: words };
}

/** A whole number within bounds. */
export function whole(minimum: number, maximum: number): Schema<number> {
  return { type: 'integer', minimum, maximum };
}

/** A list; one item may stand without it. */
export function listOf<T>(items: Schema<T>): Schema<readonly T[]> {
  return { type: 'array', items };
}

/** A map with names of the owner's choice. */
export function mapOf<T>(names: Schema<string>, values: Schema<T>): Schema<Readonly<Record<string, T>>> {
  return { type: 'object', propertyNames: names, additionalProperties: values };
}

/** The same type, kept out of every message. */
export function secret<T>(schema: Schema<T>): Schema<T> {
  return { ...schema, writeOnly: true };
}

export const BOOLEAN: Schema<boolean> = { type: 'boolean' };
export const ADDRESS = text('an IPv4 address such as 192.168.1.50', new RegExp(`^${IPV4}$`));
export const NETWORK = text('a network such as 192.168.1.0/24', new RegExp(`^${IPV4}/([12]?[0-9]|3[0-2])$`));
/** A /48 of unique local addresses (RFC 4193). */
export const PRIVATE_PREFIX = text(
  'a private IPv6 prefix such as fd3c:91a7:5e02::/48',
  /^[fF][dD][\da-fA-F]{2}(:[\da-fA-F]{1,4}){0,2}::\/48$/,
);
export const NAME = text('a name of lower-case letters, digits and "-"', new RegExp(`^(?=.{1,63}$)${WORD}$`));
export const DOTTED_NAME = text(
  'a name of lower-case letters, digits, "-" and "."',
  new RegExp(`^${WORD}(\\.${WORD})*$`),
);
const DOMAIN_NAME = text('a name such as nas.home', (name) => DOMAIN.test(name));
export const HOST = text('a name or an address', (host) => (/^[\d.]+$/.test(host) ? isIpv4(host) : DOMAIN.test(host)));
export const WEB_ADDRESS = text('an address that begins with http:// or https://', isWebAddress);
export const EMAIL = text('an address such as you@example.org', (mail) => /^[^\s@,]+@[^\s@,]+\.[^\s@,]+$/.test(mail));
/** Ansible would expand `~` and `$NAME`, and the other commands would not. */
export const PATH = text('a path without "~" at its start and without "$"', (path) => /^[^~$\n][^$\n]*$/.test(path));
export const IMAGE = text('the full name of an image', /^[a-zA-Z0-9][-\w.:/@]*$/);
export const TIMEZONE = text('a time zone such as Europe/Berlin', isTimezone);
export const SSH_KEY = secret(text('a whole public key such as "ssh-ed25519 AAAA... you@laptop"', isSshKey));
export const POOL = text('addresses such as 192.168.1.200-192.168.1.219', (pool) => parsePool(pool).wrong.length === 0);
export const CERTIFICATES = text('certificates in PEM', (pem) =>
  /^(\s*-----BEGIN CERTIFICATE-----[\s\w+/=]+-----END CERTIFICATE-----)+\s*$/.test(pem),
);

export const INTERFACE: Schema<string> = {
  ...text('the name of an interface such as eth0', /^\S{1,15}$/),
  accepts: (name) => /^\w[-\w.]*$/.test(name),
};

export const THRESHOLDS: Schema<string> = {
  ...text(
    'thresholds such as memory.available<100Mi,nodefs.available<10%',
    /^$|^[a-zA-Z.]+<[\d.]+(%|[A-Za-z]*)(,[a-zA-Z.]+<[\d.]+(%|[A-Za-z]*))*$/,
  ),
  accepts: isThresholds,
};

/** Names with one address or a list of them. */
export const ADDRESSES_BY_NAME = mapOf(DOMAIN_NAME, listOf(text('an IPv4 address such as 192.168.1.5', isIpv4)));

const LABEL_VALUE = text(
  'at most 63 letters, digits, "-", "_" and ".", with a letter or digit at each end',
  (value) => labelValue(value).length === 0,
);

export const LABELS = mapOf(
  text('a label such as example.com/disk, and not one that Kubernetes keeps for itself', isOwnLabel),
  LABEL_VALUE,
);

export const TAINT: Schema<Taint> = {
  type: 'object',
  'x-expected': 'a map of key, effect and perhaps value',
  required: ['key', 'effect'],
  properties: {
    key: text('a name such as example.com/dedicated', (key) => qualifiedName(key).length === 0),
    value: LABEL_VALUE,
    effect: oneOf('NoSchedule', 'PreferNoSchedule', 'NoExecute'),
  },
  additionalProperties: false,
};

export const WIFI: Schema<{ readonly name: string; readonly password: string; readonly country: string }> = secret({
  type: 'object',
  'x-expected': 'a map of name, password and country',
  required: ['name', 'password', 'country'],
  properties: {
    name: secret(text('a name of 1 to 32 bytes', (name) => /^\P{Cc}+$/u.test(name) && Buffer.byteLength(name) <= 32)),
    password: secret(
      text('8 to 63 ASCII characters, or a key of 64 hexadecimal digits', /^([ -~]{8,63}|[\da-fA-F]{64})$/),
    ),
    country: secret(text("a country's two capital letters by ISO 3166, such as DE or GB", isCountry)),
  },
  additionalProperties: false,
});
