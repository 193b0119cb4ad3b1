import type { Ingress, KubeObject, Service } from '../api/objects.ts';
import type { App } from '../shelf/status/apps.ts';
import type { Shelf } from '../shelf/status/shelf.ts';

/** Something that the household opens: an Ingress, or a Service with an address in the home's network. */
export interface Tile {
  readonly id: string;
  readonly title: string;
  readonly description: string;
  readonly group: string;
  /** An http or https URL; absent where the app speaks another protocol. */
  readonly href: string | undefined;
  /** Host or address, for people. */
  readonly place: string;
  readonly icon: string | undefined;
  readonly weight: number;
  /** Absent where no workload of the cluster answers. */
  readonly app: App | undefined;
}

const ANNOTATION = 'gethomepage.dev/';
const ICONS = 'https://cdn.jsdelivr.net';
/** Ports at which a browser finds no page: SSH, DNS, SMB, MQTT, databases. */
const NO_WEB = new Set([22, 53, 139, 445, 1883, 3306, 5432, 6379, 8883]);

/** The tiles, with the names, icons and groups of homepage's annotations (gethomepage.dev), in their order. */
export function tilesOf({ ingresses, services }: Pick<Shelf, 'ingresses' | 'services'>, apps: readonly App[]): Tile[] {
  const byName = new Map(services.map((service) => [keyOf(service), service]));
  const appOf = (service: Service | undefined): App | undefined => {
    const selector = Object.entries(service?.spec?.selector ?? {});
    const fits = ({ namespace, labels }: App): boolean =>
      namespace === service?.metadata?.namespace && selector.every(([key, value]) => labels[key] === value);
    return selector.length === 0 ? undefined : apps.find(fits);
  };
  const routed = new Set<string>();
  const ofIngresses = ingresses.map((ingress) => {
    const { url, service } = routeOf(ingress);
    const key = `${ingress.metadata?.namespace}/${service}`;
    routed.add(key);
    return tileOf('Ingress', ingress, url, appOf(byName.get(key)));
  });
  const ofServices = services
    .filter((service) => service.spec?.type === 'LoadBalancer' && service.spec.selector && !routed.has(keyOf(service)))
    .map((service) => tileOf('Service', service, placeOf(service), appOf(service)));
  return [...ofIngresses, ...ofServices]
    .filter((tile) => tile !== undefined)
    .toSorted((a, b) => a.group.localeCompare(b.group) || a.weight - b.weight || a.title.localeCompare(b.title));
}

function tileOf(kind: string, object: KubeObject, where: string, app: App | undefined): Tile | undefined {
  const said = (name: string): string => object.metadata?.annotations?.[ANNOTATION + name] ?? '';
  if (said('enabled') === 'false') return undefined;
  const url = webUrl(said('href')) ?? webUrl(where);
  return {
    id: `${kind}/${keyOf(object)}`,
    title: said('name').trim() || (object.metadata?.name ?? ''),
    description: said('description'),
    group: said('group').trim(),
    href: url?.href,
    place: url?.host ?? where,
    icon: iconUrl(said('icon')),
    weight: Number(said('weight')) || 0,
    app,
  };
}

function routeOf({ spec, status }: Ingress): { readonly url: string; readonly service: string | undefined } {
  const rule = spec?.rules?.find(({ host = '' }) => !host.startsWith('*'));
  const [path] = rule?.http?.paths.toSorted((a, b) => (a.path ?? '').length - (b.path ?? '').length) ?? [];
  const host = rule?.host ?? status?.loadBalancer?.ingress?.[0]?.ip;
  const isSecure = spec?.tls?.some(({ hosts }) => hosts?.some((one) => host?.endsWith(one.replace('*', ''))) ?? true);
  const [plainPath = ''] = /^\/[\w/~%-]*/.exec(path?.path ?? '') ?? [];
  const url = host === undefined ? '' : `${isSecure === true ? 'https' : 'http'}://${host}${plainPath}`;
  return { url, service: (path?.backend ?? spec?.defaultBackend)?.service?.name };
}

/** A URL where the Service has a port for browsers, else address and port. */
function placeOf(service: Service): string {
  const address = service.status?.loadBalancer?.ingress?.[0]?.ip;
  const ports = service.spec?.ports ?? [];
  if (address === undefined) return '';
  const web = ports.filter(({ protocol = 'TCP', port }) => protocol === 'TCP' && !NO_WEB.has(port));
  const chosen = web.find(({ name = '', port }) => /http|web/.test(name) || port === 80 || port === 443) ?? web[0];
  if (chosen === undefined) return `${address}:${ports[0]?.port}`;
  return `${chosen.port === 443 || chosen.name === 'https' ? 'https' : 'http'}://${address}:${chosen.port}`;
}

/** Undefined for `javascript:` and all else that is no web address. */
function webUrl(text: string): URL | undefined {
  return /^https?:\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
}

/** Resolves an icon's name as homepage does. Other hosts are not asked: whoever may annotate must not learn who looks. */
function iconUrl(icon: string): string | undefined {
  if (icon.startsWith('data:image/') || icon.startsWith(`${ICONS}/`)) return icon;
  const [, set, name, type = 'png'] = /^(?:(mdi|si|sh)-)?([\w-]+?)(?:\.(png|svg|webp))?(?:-#\w{6})?$/.exec(icon) ?? [];
  if (name === undefined) return undefined;
  if (set === 'mdi') return `${ICONS}/npm/@mdi/svg@latest/svg/${name}.svg`;
  if (set === 'si') return `${ICONS}/npm/simple-icons@latest/icons/${name}.svg`;
  return `${ICONS}/gh/${set === 'sh' ? 'selfhst/icons' : 'homarr-labs/dashboard-icons'}/${type}/${name}.${type}`;
}

function keyOf({ metadata }: KubeObject): string {
  return `${metadata?.namespace}/${metadata?.name}`;
}
