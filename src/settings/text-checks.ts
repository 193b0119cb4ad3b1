import { qualifiedName } from '../api/validation/names.ts';

/** Fields in the blob of each kind of public key, its name among them (RFC 4253 6.6, RFC 5656 3.1, OpenSSH PROTOCOL.u2f). */
const KEY_FIELDS: Readonly<Record<string, number>> = {
  'ssh-ed25519': 2,
  'ssh-rsa': 3,
  'ecdsa-sha2-nistp256': 3,
  'ecdsa-sha2-nistp384': 3,
  'ecdsa-sha2-nistp521': 3,
  'sk-ssh-ed25519@openssh.com': 3,
  'sk-ecdsa-sha2-nistp256@openssh.com': 4,
};

/** Whether the line is a whole OpenSSH public key of the kind that it names. */
export function isSshKey(line: string): boolean {
  const [, kind = '', base64 = ''] = /^(\S+) +([A-Za-z0-9+/]+=*)( .*)?$/.exec(line.trim()) ?? [];
  const blob = Buffer.from(base64, 'base64');
  if (blob.toString('base64') !== base64) return false;
  let [at, fields] = [0, 0];
  for (; at + 4 <= blob.length; fields += 1) at += 4 + blob.readUInt32BE(at);
  return at === blob.length && fields === KEY_FIELDS[kind] && blob.toString('latin1', 4, 4 + kind.length) === kind;
}

/** Whether /usr/share/zoneinfo has the name. Intl also takes offsets, abbreviations and any case, which are no files there. */
export function isTimezone(name: string): boolean {
  if (!/^(UTC|GMT|[CEMW]ET|[EMH]ST|[A-Z][A-Za-z]+(\/[A-Z][-+\w]*){1,2})$/.test(name)) return false;
  try {
    const known = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    return known === name || known.toLowerCase() !== name.toLowerCase();
  } catch {
    return false;
  }
}

/** Regions that Unicode names and that are no countries of ISO 3166. */
const NO_COUNTRIES = 'AC CP CQ DG EA EU EZ IC QO TA UN XA XB ZZ'.split(' ');

/** Whether the code is a country's of today: GB is, UK is not. */
export function isCountry(code: string): boolean {
  if (!/^[A-Z]{2}$/.test(code) || NO_COUNTRIES.includes(code)) return false;
  const name = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' }).of(code);
  return name !== undefined && new Intl.Locale(`und-${code}`).region === code;
}

const RESERVED_LABEL = /(^|\.)(kubernetes|k8s)\.io\//;
const KUBELET_LABEL =
  /^(([^/]+\.)?(kubelet|node)\.kubernetes\.io\/|(topology|failure-domain\.beta)\.kubernetes\.io\/(zone|region)$|(beta\.)?kubernetes\.io\/(arch|os)$|kubernetes\.io\/hostname$|beta\.kubernetes\.io\/instance-type$)/;

/** Whether a kubelet may give its Node this label: NodeRestriction refuses the Node otherwise. */
export function isOwnLabel(key: string): boolean {
  return qualifiedName(key).length === 0 && (!RESERVED_LABEL.test(key) || KUBELET_LABEL.test(key));
}

const THRESHOLD =
  /^((memory|pid)\.available|(node|image)fs\.(available|inodesFree))<((100|\d?\d(\.\d+)?)%|\d+(\.\d+)?([KMGT]i|[kMGT])?)$/;

/** Whether each eviction threshold has a signal that the kubelet knows, and an amount. */
export function isThresholds(text: string): boolean {
  return text === '' || text.split(',').every((one) => THRESHOLD.test(one));
}

/** Whether the text is an http or https URL without white space, quotes or backslashes. */
export function isWebAddress(text: string): boolean {
  return /^https?:\/\/[^\s"\\]+$/.test(text) && URL.canParse(text);
}
