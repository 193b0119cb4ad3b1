import { isCidr, isIp } from '../../api/address.ts';
import { dns1123Label, dns1123Subdomain } from '../../api/validation/names.ts';
import { isMap } from '../../settings/schema.ts';

/** One entry of a pod's annotation `k8s.v1.cni.cncf.io/networks`. */
export interface LinkRequest {
  /** The NetworkAttachmentDefinition. */
  readonly namespace: string;
  readonly name: string;
  /** The interface's name in the pod. */
  readonly device: string;
  /** Addresses with their prefix lengths. */
  readonly ips: readonly string[];
  readonly mac: string | undefined;
  /** Routers that are to take the place of the pod's default route. */
  readonly routers: readonly string[];
}

const LINKS_MAX = 4;

/** Reads `home`, `other/home@lan0, more`, or the JSON list. @throws Error that says what is wrong */
export function readLinkRequests(annotation: string, podNamespace: string): readonly LinkRequest[] {
  const entries = /^\s*[[{]/.test(annotation) ? parseJson(annotation, 'the annotation') : shortEntries(annotation);
  if (!Array.isArray(entries)) throw new Error('the annotation must be a list');
  if (entries.length > LINKS_MAX) throw new Error(`a pod can have ${LINKS_MAX} more interfaces at most`);
  const requests = entries.map((entry: unknown, index): LinkRequest => {
    const fields = isMap(entry) ? entry : {};
    const { name, namespace, interface: device, ips, mac } = fields;
    return {
      name: checked(
        name,
        'name',
        'the name of a NetworkAttachmentDefinition',
        (text) => dns1123Subdomain(text).length === 0,
      ),
      namespace: checked(
        namespace || podNamespace,
        'namespace',
        'a namespace',
        (text) => dns1123Label(text).length === 0,
      ),
      device: checked(device || `net${index + 1}`, 'interface', 'a name such as net1', isFreeDevice),
      ips: listOf(ips, 'ips').map((ip) => checked(ip, 'ips', 'addresses such as 192.168.1.30/24', isCidr)),
      mac: mac ? checkedMac(mac) : undefined,
      routers: listOf(fields['default-route'], 'default-route').map((ip) =>
        checked(ip, 'default-route', 'addresses', isIp),
      ),
    };
  });
  if (new Set(requests.map(({ device }) => device)).size < requests.length)
    throw new Error('two interfaces have one name');
  return requests;
}

/** @throws Error that names the field, when the value is no text or fails the test */
export function checked(value: unknown, field: string, what: string, isGood: (text: string) => boolean): string {
  if (typeof value === 'string' && isGood(value)) return value;
  throw new Error(`"${field}" must be ${what}: got ${JSON.stringify(value)?.slice(0, 80) ?? 'nothing'}`);
}

export function checkedMac(value: unknown): string {
  const isUnicast = (text: string): boolean => /^[\da-f][02468ace](:[\da-f]{2}){5}$/i.test(text);
  return checked(value, 'mac', 'a unicast MAC such as 02:00:00:00:00:30', isUnicast).toLowerCase();
}

const ITEMS_MAX = 32;

/** A missing list is empty. @throws Error for anything but a short list */
export function listOf(value: unknown, field: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value) && value.length <= ITEMS_MAX) return value;
  throw new Error(`"${field}" must be a list of at most ${ITEMS_MAX}`);
}

export function parseJson(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new Error(`${what} is not JSON`, { cause });
  }
}

function shortEntries(annotation: string): object[] {
  const items = annotation
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
  return items.map((item) => {
    const [, namespace, name = item, device] = /^(?:([^/@]+)\/)?([^/@]+)(?:@([^/@]+))?$/.exec(item) ?? [];
    return { namespace, name, interface: device };
  });
}

function isFreeDevice(name: string): boolean {
  return /^[a-z][-\w]{0,14}$/i.test(name) && !['eth0', 'lo', 'all', 'default'].includes(name);
}
