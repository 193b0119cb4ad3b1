import { HARMLESS_DIRECTIVES } from './annotation-table.ts';

/** `silent`: the annotation is no Ingress controller's, or asks for nothing. */
export type Verdict = 'silent' | 'ignored' | 'closes-paths' | 'closes-hosts';

/** Prefixes of Ingress controllers' annotations. */
const CONTROLLER =
  /ingress|nginx|haproxy|traefik|konghq|apisix|contour|pomerium|caddy|cilium|skipper|zalando|bunkerweb|ngrok|istio|ambassador/;
/** Names that mean a guard, whatever their prefix. */
const ANY_GUARD = /(white|allow|deny|black|block)-?list|basic-?auth|forward-?auth|^auth-(url|type|secret)|middlewares/;
/** Names that mean a guard in a controller's annotation. */
const CONTROLLER_GUARD =
  /auth|jwt|oidc|login|password|acl|cidrs|source-range|(allow|deny|block)(ed)?[-_]|polic(y|ies)|plugin|filter|predicate|modsec|owasp|waf|app-protect|client-(ca|cert)|mtls|tls\.options|satisfy|^config-|^rule-type/;
/** Names with such words that guard nothing. */
const NO_GUARD =
  /^(limit-whitelist|rate-limit-|cors-|allow-http$|ssl-policy$|auth-realm$)|^[^.]*\.?(sticky|load-?balanc|lb-)/;
/** Guards that nginx keeps for a whole server, not for a location. */
const FOR_HOSTS = /^(server-snippets?|auth-tls-.*|router\.tls\.options)$/;
const HARMLESS = new RegExp(`^(${HARMLESS_DIRECTIVES.join('|').replaceAll('*', String.raw`\w*`)})$`);
/** The lines that the manuals of Authelia and authentik put into `auth-snippet`. The engine always sends these headers. */
const LOGIN_LINE =
  /^proxy_set_header\s+X-(Forwarded-(Host|Method|Uri|Proto|For)|Original-(URL|Method)|Real-IP)\s+(\$\w+|:\/\/)+$/i;

/** Decides what comes of an annotation that Bramble does not follow. In doubt, one that may refuse clients closes the page. */
export function judgeUnknown(key: string, value: string): Verdict {
  const slash = key.indexOf('/');
  const [prefix, name] = [key.slice(0, Math.max(0, slash)), key.slice(slash + 1).toLowerCase()];
  const isOfController = CONTROLLER.test(prefix) && !/^ingressclass\.|\.ingress\.homer|gethomepage/.test(prefix);
  const closes = FOR_HOSTS.test(name) ? 'closes-hosts' : 'closes-paths';
  if (isOfController && name.includes('snippet')) {
    const statements = statementsOf(value);
    if (name === 'auth-snippet') return statements.every((line) => LOGIN_LINE.test(line)) ? 'silent' : closes;
    if (statements.length === 0) return 'silent';
    return statements.every((line) => HARMLESS.test(line.split(/\s/)[0] ?? '')) ? 'ignored' : closes;
  }
  const isGuard = !NO_GUARD.test(name) && (ANY_GUARD.test(name) || (isOfController && CONTROLLER_GUARD.test(name)));
  const isSwitchedOff = name.startsWith('enable') && /^(false|off)$/i.test(value.trim());
  if (isSwitchedOff) return 'silent';
  if (isGuard) return closes;
  return isOfController ? 'ignored' : 'silent';
}

/** nginx's statements, without comments and without the contents of quoted texts. */
function statementsOf(snippet: string): string[] {
  const bare = snippet.replaceAll(/(?<=^|[\s;{}])(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|#[^\n]*)/gs, (found) =>
    found.startsWith('#') ? '' : '""',
  );
  return bare
    .split(/[;{}]/)
    .map((line) => line.trim())
    .filter((line) => line !== '');
}
