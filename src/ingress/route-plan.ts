import { INGRESS_CONTROLLER } from '../api/load-balancer.ts';
import type { EndpointSlice, Ingress, IngressClass, Service } from '../api/objects.ts';
import { textHash } from '../api/text-hash.ts';
import { readOptions, type RouteOptions } from './route-options.ts';

/** Requests for a host and path, and where they go. */
export interface Route {
  /** Unique, of letters, digits and `-_.`. */
  readonly id: string;
  /** A name, `*.` and a name, or `` for every host. */
  readonly host: string;
  readonly path: string;
  /** `prefix` by elements: `/foo` is `/foo/bar`, not `/foobar`. `regex`: from the path's beginning. */
  readonly match: 'exact' | 'prefix' | 'regex';
  /** Address and port of each server; none: it answers 503. */
  readonly servers: readonly string[];
  readonly isRedirected: boolean;
  readonly options: RouteOptions;
}

/** Something that the owner of an Ingress should know. */
export interface Problem {
  readonly ingress: Ingress;
  readonly reason: string;
  readonly message: string;
}

/** What all Ingresses together ask for. */
export interface RoutePlan {
  readonly routes: readonly Route[];
  /** For what no route matches; undefined: 404. */
  readonly fallback?: Route;
  /** Secrets with certificates, in `namespace/name`, and the hosts that each is for; `` is a host without a Secret. */
  readonly certificates: readonly { readonly secret: string; readonly host: string; readonly ingress: Ingress }[];
  readonly problems: readonly Problem[];
}

/** Finds what Ingresses name. */
export interface Backends {
  service(namespace: string, name: string): Service | undefined;
  slices(namespace: string, service: string): readonly EndpointSlice[];
}

type Backend = NonNullable<NonNullable<Ingress['spec']>['defaultBackend']>;
const HOST = /^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/;
/** What may stand in the engine's maps and configuration, where a space ends a word. */
const PLAIN = /^[!-~]+$/;

/** Whether one of our classes, or the old annotation, gives the Ingress to this engine. */
export function isOurIngress({ metadata, spec }: Ingress, classes: readonly IngressClass[]): boolean {
  const own = new Set(
    classes.filter((one) => one.spec?.controller === INGRESS_CONTROLLER).map((one) => one.metadata?.name ?? ''),
  );
  const name = spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class'];
  return name !== undefined && own.has(name);
}

/** All routes of the Ingresses. Where two want the same host and path, the older one has it. */
export function planRoutes(ingresses: readonly Ingress[], backends: Backends): RoutePlan {
  const collector = new RouteCollector(backends);
  const age = ({ metadata }: Ingress): string =>
    `${metadata?.creationTimestamp} ${metadata?.namespace}/${metadata?.name}`;
  for (const ingress of ingresses.toSorted((a, b) => (age(a) < age(b) ? -1 : 1))) collector.add(ingress);
  return collector;
}

class RouteCollector implements RoutePlan {
  readonly routes: Route[] = [];
  fallback?: Route;
  readonly certificates: { secret: string; host: string; ingress: Ingress }[] = [];
  readonly problems: Problem[] = [];
  readonly #backends: Backends;
  readonly #taken = new Map<string, string>();

  constructor(backends: Backends) {
    this.#backends = backends;
  }

  add(ingress: Ingress): void {
    const { metadata, spec } = ingress;
    const { options, ignored, unsafe } = readOptions(metadata?.annotations ?? {});
    if (ignored.length > 0) this.#tell(ingress, 'AnnotationIgnored', `No effect here: ${ignored.join(', ')}`);
    if (unsafe.length > 0) {
      const why = `Not served, since this cluster's ingress cannot guard it: ${unsafe.join(', ')}`;
      return this.#tell(ingress, 'AnnotationNotSupported', why);
    }
    if (!PLAIN.test(options.rewrite ?? '/'))
      return this.#tell(ingress, 'RouteNotUsable', `"${options.rewrite}" is no path that a request could get`);
    const hosts = new Set<string>();
    for (const { hosts: named = [], secretName } of spec?.tls ?? [])
      for (const host of named) {
        hosts.add(host);
        const secret = secretName === undefined || secretName === '' ? '' : `${metadata?.namespace}/${secretName}`;
        if (HOST.test(host)) this.certificates.push({ secret, host, ingress });
      }
    for (const { host = '', http } of spec?.rules ?? []) {
      for (const { path = '/', pathType, backend } of http?.paths ?? []) {
        const match = pathType === 'Exact' ? 'exact' : options.isRegex ? 'regex' : 'prefix';
        this.#put({ ingress, host, path, match, backend, options, hasTls: hosts.has(host) });
      }
      if (spec?.defaultBackend !== undefined && host !== '')
        this.#put({
          ingress,
          host,
          path: '/',
          match: 'prefix',
          backend: spec.defaultBackend,
          options,
          hasTls: hosts.has(host),
          isSpare: true,
        });
    }
    const isCatchAll = (spec?.rules ?? []).every(({ host = '' }) => host === '');
    if (spec?.defaultBackend !== undefined && isCatchAll)
      this.fallback ??= this.#route({
        ingress,
        host: '',
        path: '/',
        match: 'prefix',
        backend: spec.defaultBackend,
        options,
        hasTls: false,
        isSpare: true,
      });
  }

  #put(wanted: Wanted): void {
    const { ingress, host, path, match, isSpare } = wanted;
    if ((host !== '' && !HOST.test(host)) || !PLAIN.test(path) || (match === 'regex' && !isRegex(path)))
      return this.#tell(ingress, 'RouteNotUsable', `"${host}${path}" cannot be served: no request can be for it`);
    const place = `${host} ${match === 'prefix' ? elements(path) : path} ${match}`;
    const { namespace, name } = ingress.metadata ?? {};
    const holder = this.#taken.get(place);
    if (holder !== undefined) {
      if (isSpare !== true && holder !== `${namespace}/${name}`)
        this.#tell(ingress, 'RouteTaken', `${host}${path} belongs to the Ingress ${holder}, which is older`);
      return;
    }
    this.#taken.set(place, `${namespace}/${name}`);
    this.routes.push(this.#route(wanted));
  }

  #route({ ingress, host, path, match, backend, options, hasTls, isSpare = false }: Wanted): Route {
    const { namespace = '', name = '' } = ingress.metadata ?? {};
    const { servers, problem } = this.#servers(namespace, backend);
    if (problem !== undefined) this.#tell(ingress, 'BackendNotFound', problem);
    const hash = textHash(`${host} ${path} ${match} ${isSpare}`).toString(36);
    const isRedirected = options.redirect === 'always' || (options.redirect === 'with-tls' && hasTls);
    return { id: `${namespace}_${name}_${hash}`, host, path, match, servers, isRedirected, options };
  }

  /** A Service's own address stands for its pods, which come and go without a word to the engine; a headless one has none. */
  #servers(namespace: string, { service, resource }: Backend): { servers: readonly string[]; problem?: string } {
    if (service === undefined)
      return { servers: [], problem: `A ${resource?.kind ?? 'backend'} cannot be served: only Services can` };
    const found = this.#backends.service(namespace, service.name);
    if (found === undefined) return { servers: [], problem: `There is no Service "${service.name}"` };
    const wanted = service.port;
    const port = found.spec?.ports?.find((one) =>
      wanted?.name === undefined || wanted.name === '' ? one.port === wanted?.number : one.name === wanted.name,
    );
    if (port === undefined)
      return { servers: [], problem: `The Service "${service.name}" has no port ${wanted?.name ?? wanted?.number}` };
    const { clusterIP = '', type, externalName } = found.spec ?? {};
    if (type === 'ExternalName') return { servers: [`${externalName}:${port.port}`] };
    if (clusterIP !== 'None' && clusterIP !== '') return { servers: [`${clusterIP}:${port.port}`] };
    const ready = this.#backends.slices(namespace, service.name).flatMap(({ endpoints, ports }) => {
      const number = ports?.find((one) => (one.name ?? '') === (port.name ?? ''))?.port;
      const serving = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
      return number === undefined ? [] : serving.map(({ addresses }) => `${addresses[0]}:${number}`);
    });
    return { servers: [...new Set(ready)].toSorted() };
  }

  #tell(ingress: Ingress, reason: string, message: string): void {
    this.problems.push({ ingress, reason, message });
  }
}

interface Wanted {
  readonly ingress: Ingress;
  readonly host: string;
  readonly path: string;
  readonly match: Route['match'];
  readonly backend: Backend;
  readonly options: RouteOptions;
  readonly hasTls: boolean;
  /** Only for what the Ingress itself has no rule for. */
  readonly isSpare?: boolean;
}

/** A path as a prefix by elements: it ends in one slash. */
export function elements(path: string): string {
  return `${path.replace(/\/+$/, '')}/`;
}

/** What this language takes for an expression and the engine (PCRE) does not, or not as the same. */
const FOREIGN = /\(\?(?!:)|\\(?![dDwWsSbB])\w|\[\^?\]|\[[:.=]/;

function isRegex(text: string): boolean {
  try {
    return new RegExp(text).source !== '' && !FOREIGN.test(text);
  } catch {
    return false;
  }
}
