import { isIp } from '../address.ts';
import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required, tooLong } from '../field-error.ts';
import type { Ingress, IngressClass } from '../objects.ts';
import {
  dns1123Label,
  dns1123Subdomain,
  domainPrefixedPath,
  pathSegmentName,
  portName,
  portNumber,
  wildcardSubdomain,
} from './names.ts';
import { immutable } from './object-meta.ts';

type Spec = NonNullable<Ingress['spec']>;
type Backend = NonNullable<Spec['defaultBackend']>;
type Path = NonNullable<NonNullable<Spec['rules']>[number]['http']>['paths'][number];

const CLASS_ANNOTATION = 'kubernetes.io/ingress.class';
const PATH_TYPES = ['Exact', 'ImplementationSpecific', 'Prefix'];
const CONTROLLER_BYTES_MAX = 250;
/** What a proxy could read in two ways. */
const SEQUENCES = ['//', '/./', '/../', '%2f', '%2F'];
const SUFFIXES = ['/..', '/.'];

/** An Ingress, apart from its metadata (pkg/apis/networking/validation, ValidateIngressSpec). */
export function validateIngress({ spec = {} }: Ingress): FieldError[] {
  const { rules = [], tls = [], defaultBackend, ingressClassName } = spec;
  const errors: FieldError[] = [];
  if (rules.length === 0 && defaultBackend === undefined)
    errors.push(invalid('spec', spec.rules, 'either `defaultBackend` or `rules` must be specified'));
  if (defaultBackend !== undefined) errors.push(...validateBackend(defaultBackend, 'spec.defaultBackend'));
  for (const [i, { host, http }] of rules.entries()) {
    const at = `spec.rules[${i}]`;
    if (host) {
      if (isIp(host)) errors.push(invalid(`${at}.host`, host, 'must be a DNS name, not an IP address'));
      errors.push(...hostName(host, `${at}.host`));
    }
    if (http === undefined) continue;
    if ((http.paths ?? []).length === 0) errors.push(required(`${at}.http.paths`));
    errors.push(...(http.paths ?? []).flatMap((path, j) => validatePath(path, `${at}.http.paths[${j}]`)));
  }
  for (const [i, { hosts = [], secretName }] of tls.entries()) {
    errors.push(...hosts.flatMap((host, j) => hostName(host, `spec.tls[${i}].hosts[${j}]`)));
    if (secretName)
      errors.push(...dns1123Subdomain(secretName).map((why) => invalid(`spec.tls[${i}].secretName`, secretName, why)));
  }
  if (ingressClassName !== undefined)
    errors.push(
      ...dns1123Subdomain(ingressClassName).map((why) => invalid('spec.ingressClassName', ingressClassName, why)),
    );
  return errors;
}

/** The class may be named in the old way, by an annotation; a new Ingress may not contradict itself. */
export function validateNewIngress({ metadata, spec }: Ingress): FieldError[] {
  const annotation = metadata?.annotations?.[CLASS_ANNOTATION];
  const name = spec?.ingressClassName;
  if (annotation === undefined || name === undefined || annotation === name) return [];
  return [
    invalid(`annotations.${CLASS_ANNOTATION}`, annotation, 'must match `ingressClassName` when both are specified'),
  ];
}

/** Where an Ingress is served from. */
export function validateIngressStatus({ status }: Ingress): FieldError[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }, i) => {
    const at = `status.loadBalancer.ingress[${i}]`;
    const errors: FieldError[] = [];
    if (ip && !isIp(ip)) errors.push(invalid(`${at}.ip`, ip, 'must be a valid IP address'));
    if (!hostname) return errors;
    errors.push(...dns1123Subdomain(hostname).map((why) => invalid(`${at}.hostname`, hostname, why)));
    if (isIp(hostname)) errors.push(invalid(`${at}.hostname`, hostname, 'must be a DNS name, not an IP address'));
    return errors;
  });
}

/** An IngressClass, apart from its metadata. */
export function validateIngressClass({ spec = {} }: IngressClass): FieldError[] {
  const { controller = '', parameters } = spec;
  const errors = controller.length > CONTROLLER_BYTES_MAX ? [tooLong('spec.controller', CONTROLLER_BYTES_MAX)] : [];
  errors.push(...domainPrefixedPath(controller, 'spec.controller'));
  if (parameters === undefined) return errors;
  const at = 'spec.parameters';
  const { scope, namespace } = parameters;
  errors.push(...validateReference(parameters, at));
  if (scope === undefined) return [...errors, required(`${at}.scope`)];
  if (scope !== 'Cluster' && scope !== 'Namespace')
    return [...errors, notSupported(`${at}.scope`, scope, ['Cluster', 'Namespace'])];
  if (scope === 'Cluster' && namespace !== undefined)
    errors.push(forbiddenField(`${at}.namespace`, "`parameters.scope` is set to 'Cluster'"));
  if (scope === 'Namespace' && namespace === undefined)
    errors.push(required(`${at}.namespace`, "`parameters.scope` is set to 'Namespace'"));
  if (scope === 'Namespace' && namespace !== undefined)
    errors.push(...dns1123Label(namespace).map((why) => invalid(`${at}.namespace`, namespace, why)));
  return errors;
}

/** Ingresses of a class must not go to another controller behind their owners' backs. */
export function validateIngressClassUpdate(now: IngressClass, old: IngressClass): FieldError[] {
  return immutable('spec.controller', now.spec?.controller, old.spec?.controller);
}

function hostName(host: string, at: string): FieldError[] {
  const wrong = host.includes('*') ? wildcardSubdomain(host) : dns1123Subdomain(host);
  return wrong.map((why) => invalid(at, host, why));
}

function validatePath({ path = '', pathType, backend }: Path, at: string): FieldError[] {
  if (!pathType) return [required(`${at}.pathType`, 'pathType must be specified')];
  const errors: FieldError[] = [];
  const isExact = pathType === 'Exact' || pathType === 'Prefix';
  if (!isExact && pathType !== 'ImplementationSpecific')
    errors.push(notSupported(`${at}.pathType`, pathType, PATH_TYPES));
  else if (!path.startsWith('/') && (isExact || path !== ''))
    errors.push(invalid(`${at}.path`, path, 'must be an absolute path'));
  if (isExact) {
    for (const part of SEQUENCES)
      if (path.includes(part)) errors.push(invalid(`${at}.path`, path, `must not contain '${part}'`));
    for (const end of SUFFIXES)
      if (path.endsWith(end)) errors.push(invalid(`${at}.path`, path, `cannot end with '${end}'`));
  }
  return [...errors, ...validateBackend(backend ?? {}, `${at}.backend`)];
}

function validateBackend({ resource, service }: Backend, at: string): FieldError[] {
  if (resource !== undefined && service !== undefined)
    return [invalid(at, '', 'cannot set both resource and service backends')];
  if (resource !== undefined) return validateReference(resource, `${at}.resource`);
  if (service === undefined) return [invalid(at, '', 'resource or service backend is required')];
  const errors = service.name
    ? dns1123Label(service.name).map((why) => invalid(`${at}.service.name`, service.name, why))
    : [required(`${at}.service.name`)];
  const { name, number } = service.port ?? {};
  if (name && number) return [...errors, invalid(at, '', 'cannot set both port name & port number')];
  if (name) return [...errors, ...portName(name).map((why) => invalid(`${at}.service.port.name`, name, why))];
  if (number) return [...errors, ...portNumber(number).map((why) => invalid(`${at}.service.port.number`, number, why))];
  return [...errors, required(at, 'port name or number is required')];
}

/** An object named by its kind: in the same namespace, or wherever `parameters` says. */
function validateReference(
  reference: { readonly apiGroup?: string; readonly kind?: string; readonly name?: string },
  at: string,
): FieldError[] {
  const { apiGroup, kind, name } = reference;
  const errors =
    apiGroup === undefined ? [] : dns1123Subdomain(apiGroup).map((why) => invalid(`${at}.apiGroup`, apiGroup, why));
  for (const [field, value] of Object.entries({ kind, name })) {
    if (!value) errors.push(required(`${at}.${field}`));
    else errors.push(...pathSegmentName(value).map((why) => invalid(`${at}.${field}`, value, why)));
  }
  return errors;
}
