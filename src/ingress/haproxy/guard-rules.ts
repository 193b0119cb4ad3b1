import { Buffer } from 'node:buffer';
import { escapeRegex } from '../plan/path-text.ts';
import type { Filters, Login, Passwords } from '../plan/route-plan.ts';
import { LOGIN_COOKIES_MAX } from './engine-script.ts';
import { answer, type ConfigFiles, formatted, has, quoted } from './words.ts';

/** Marks the engine's own question to a login service, and names the backend that takes it. */
export const LOGIN_HEADER = 'x-bramble-login';

const FORBIDDEN = answer(403, 'This page is not for you.');
const ADMITTED = '{ var(txn.login) -m int 200:299 }';

/** The abstract socket at which the engine takes its own questions to login services. */
export function loginSocket(address: string): string {
  return `abns@bramble-logins-${address}`;
}

/** Rules that refuse by the client's address. With `isAnyGuardEnough`, an allowed address only sets `txn.passed`. */
export function sourceRules(config: ConfigFiles, filters: Filters): string[] {
  const { allowedSources, deniedSources, isAnyGuardEnough = false, passwords, login } = filters;
  const isIn = (ranges: readonly string[]): string => `{ var(txn.client) -m ip -f ${config.list(ranges)} }`;
  const rules = deniedSources === undefined ? [] : [`${FORBIDDEN} if ${isIn(deniedSources)}`];
  if (allowedSources === undefined) return rules;
  return isAnyGuardEnough && (passwords ?? login) !== undefined
    ? [...rules, `http-request set-var(txn.passed) bool(1) if ${isIn(allowedSources)}`]
    : [...rules, `${FORBIDDEN} unless ${isIn(allowedSources)}`];
}

/** Rules that ask for a password, a login, or both. @param asked the section that leads to the login service */
export function identityRules(config: ConfigFiles, asked: string, filters: Filters, address: string): string[] {
  const { passwords, login, isAnyGuardEnough = false } = filters;
  const mayFallBack = isAnyGuardEnough && login !== undefined;
  return [
    ...(passwords === undefined ? [] : passwordRules(config, passwords)),
    ...(passwords === undefined
      ? []
      : [
          mayFallBack
            ? `http-request set-var(txn.passed) bool(1) if ${has('has_password')}`
            : askForPassword(passwords),
        ]),
    ...(login === undefined ? [] : loginRules(asked, login, address)),
    // The password is the engine's, not the app's. A login service may have put its own header there.
    ...(passwords === undefined || login !== undefined ? [] : ['http-request del-header Authorization']),
  ];
}

function passwordRules(config: ConfigFiles, { users }: Passwords): string[] {
  // HAProxy checks these hashes itself.
  const own = config.shared(
    'userlist',
    users
      .filter(({ scheme }) => scheme === 'crypt')
      .map(({ name, hash }) => `user ${quoted(name)} password ${quoted(hash)}`),
  );
  const hex = (text: string): string => Buffer.from(text).toString('hex').toUpperCase();
  const map = config.map(
    users.map(
      ({ name, scheme, hash, salt }) => `${hex(name)} ${scheme},${scheme === 'crypt' ? hex(hash) : hash},${salt}`,
    ),
  );
  return [
    `http-request set-var(txn.user) http_auth_user,hex,map_str(${map})`,
    `http-request lua.check_password if ${has('user')} !${has('passed')}`,
    `http-request set-var(txn.has_password) bool(1) if ${has('needs_crypt')} { http_auth(${own}) }`,
    `http-request lua.remember_password if ${has('has_password')}`,
  ];
}

function askForPassword({ realm }: Passwords): string {
  const challenge = formatted([`Basic realm="${realm.replaceAll(/["\\]/g, String.raw`\$&`)}"`]);
  return `${answer(401, 'This page needs a password.')} hdr WWW-Authenticate ${challenge} if !${has('has_password')} !${has('passed')}`;
}

function loginRules(asked: string, { method, authority, uri, signIn, headers }: Login, address: string): string[] {
  const names = headers.map((name) => name.toLowerCase());
  // The service must still see these two; the script replaces them with those of its answer.
  const identities = names.filter((name) => name !== 'authorization' && name !== 'cookie');
  const refused = '{ var(txn.login) -m int 401 }';
  return [
    // A login service behind its own login would be asked without end.
    `${answer(508, 'The login service is behind a login itself.')} if { req.hdr(${LOGIN_HEADER}) -m found }`,
    // CGI and its heirs take `Remote_User` for `Remote-User`.
    ...identities.map(
      (name) => `http-request del-header ${quoted(`^${escapeRegex(name).replaceAll(/[-_]/g, '[-_]')}$`)} -m reg`,
    ),
    `http-request set-var-fmt(txn.login_authority) ${formatted(authority)}`,
    `http-request set-var-fmt(txn.login_uri) ${formatted(uri)}`,
    `http-request lua.ask_login ${loginSocket(address)} ${asked} ${quoted(method)} ${quoted(`,${names.join()}`)} if !${has('passed')}`,
    ...Array.from({ length: LOGIN_COOKIES_MAX }, (_, index) => `cookie${index + 1}`).map(
      (cookie) => `http-after-response add-header Set-Cookie %[var(txn.${cookie})] if ${has(cookie)}`,
    ),
    signIn === undefined
      ? `${answer(401, 'This page needs a login.')} if ${refused}`
      : `http-request redirect location ${formatted(signIn)} code 302 if ${refused}`,
    `http-after-response set-header WWW-Authenticate %[var(txn.challenge)] if ${refused} ${has('challenge')}`,
    `${FORBIDDEN} if { var(txn.login) -m int 403 }`,
    `${answer(503, 'The login service gives no verdict.')} if !${ADMITTED} !${has('passed')}`,
  ];
}
