import type { EndpointSlice, Ingress, Secret, Service } from '../../../src/api/objects.ts';
import { authoritiesIn, bundleOf } from '../../../src/ingress/certificates/certificate-bundle.ts';
import type { ClusterView } from '../../../src/ingress/plan/cluster-view.ts';

type Spec = NonNullable<Ingress['spec']>;

/** An Ingress with one rule, in few words. */
export interface Sketch {
  readonly name?: string;
  readonly namespace?: string;
  readonly host?: string;
  readonly path?: string;
  readonly pathType?: 'Prefix' | 'Exact' | 'ImplementationSpecific';
  readonly service?: string;
  readonly port?: string | number;
  /** Names without a slash are ingress-nginx's. */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly spec?: Spec;
}

let made = 0;

/** Each object is a second younger than the one made before it. */
export function metadataOf(
  namespace: string,
  name: string,
): { namespace: string; name: string; uid: string; creationTimestamp: string } {
  made += 1;
  const creationTimestamp = new Date(Date.UTC(2026, 0, 1) + made * 1000).toISOString().replace('.000', '');
  return { namespace, name, uid: `uid-${made}`, creationTimestamp };
}

export function ingress(sketch: Sketch): Ingress {
  const { namespace = 'home', name = `ingress-${made}`, host = '', path = '/', pathType = 'Prefix' } = sketch;
  const full = (key: string): string => (key.includes('/') ? key : `nginx.ingress.kubernetes.io/${key}`);
  const annotations = Object.fromEntries(
    Object.entries(sketch.annotations ?? {}).map(([key, value]) => [full(key), value]),
  );
  const rule = {
    ...(host === '' ? {} : { host }),
    http: { paths: [{ path, pathType, backend: backend(sketch.service ?? 'a', sketch.port) }] },
  };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { ...metadataOf(namespace, name), annotations },
    spec: { ingressClassName: 'bramble', rules: [rule], ...sketch.spec },
  };
}

export function backend(name: string, port: string | number = 'web'): NonNullable<Spec['defaultBackend']> {
  return { service: { name, port: typeof port === 'number' ? { number: port } : { name: port } } };
}

export function service(name: string, spec: NonNullable<Service['spec']>, namespace = 'home'): Service {
  return { apiVersion: 'v1', kind: 'Service', metadata: metadataOf(namespace, name), spec };
}

export function slice(name: string, addresses: readonly string[], port: number): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { ...metadataOf('home', `${name}-${made}`), labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [{ name: 'web', port }],
    endpoints: addresses.map((address) => ({ addresses: [address] })),
  };
}

export function secret(name: string, texts: Readonly<Record<string, string>>, namespace = 'home'): Secret {
  const data = Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  );
  return { apiVersion: 'v1', kind: 'Secret', metadata: metadataOf(namespace, name), data };
}

export type Known = Service | EndpointSlice | Secret;

/** A cluster of these objects, whose pods and Services are in 10.0.0.0/8. Later objects hide earlier ones of the same name. */
export function viewOf(
  objects: readonly Known[],
  engineAddress = '192.0.2.10',
  names: Readonly<Record<string, string>> = {},
): ClusterView {
  const find = (kind: string, namespace: string, name: string): Known | undefined =>
    objects.findLast((one) => one.kind === kind && one.metadata?.namespace === namespace && one.metadata.name === name);
  return {
    domain: 'cluster.local',
    engineAddress,
    service: (namespace, name) => find('Service', namespace, name) as Service | undefined,
    slices: (_, name) =>
      objects.filter((one): one is EndpointSlice => one.metadata?.labels?.['kubernetes.io/service-name'] === name),
    secret: (namespace, name) => find('Secret', namespace, name) as Secret | undefined,
    certificateNames: (namespace, name) => bundleOf(find('Secret', namespace, name) as Secret | undefined)?.altNames,
    keyPair: (namespace, name) => bundleOf(find('Secret', namespace, name) as Secret | undefined)?.pem,
    authorities: (kind, namespace, name) => authoritiesIn(find(kind, namespace, name) as Secret | undefined),
    addressOf: (name) => names[name],
    isInside: (address) => address.startsWith('10.'),
  };
}
