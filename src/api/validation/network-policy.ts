import { isCidr, isStrictSubnet } from '../address.ts';
import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { NetworkPolicy } from '../objects.ts';
import { validateLabelSelector } from './label-selector.ts';
import { portName, portNumber } from './names.ts';

type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];
type Port = NonNullable<Rule['ports']>[number];
type Peer = NonNullable<Rule['from']>[number];

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'];
const TYPES = ['Ingress', 'Egress'];
const NOT_A_CIDR = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

/** A NetworkPolicy, apart from its metadata (pkg/apis/networking/validation, ValidateNetworkPolicySpec). */
export function validateNetworkPolicy({ spec }: NetworkPolicy): FieldError[] {
  const { podSelector, ingress = [], egress = [], policyTypes = [] } = spec ?? {};
  const errors = validateLabelSelector(podSelector, 'spec.podSelector');
  for (const [i, { ports, from }] of ingress.entries())
    errors.push(...validateRule(ports, from, `spec.ingress[${i}]`, 'from'));
  for (const [i, { ports, to }] of egress.entries()) errors.push(...validateRule(ports, to, `spec.egress[${i}]`, 'to'));
  if (policyTypes.length > TYPES.length)
    return [...errors, invalid('spec.policyTypes', policyTypes, 'may not specify more than two policyTypes')];
  for (const [i, type] of policyTypes.entries())
    if (!TYPES.includes(type)) errors.push(notSupported(`spec.policyTypes[${i}]`, type, TYPES, 'given'));
  return errors;
}

function validateRule(ports: Port[] = [], peers: Peer[] = [], at: string, field: string): FieldError[] {
  return [
    ...ports.flatMap((port, i) => validatePort(port, `${at}.ports[${i}]`)),
    ...peers.flatMap((peer, i) => validatePeer(peer, `${at}.${field}[${i}]`)),
  ];
}

function validatePort({ protocol, port, endPort }: Port, at: string): FieldError[] {
  const errors =
    protocol === undefined || PROTOCOLS.includes(protocol)
      ? []
      : [notSupported(`${at}.protocol`, protocol, PROTOCOLS, 'given')];
  if (port === undefined)
    return endPort === undefined
      ? errors
      : [...errors, invalid(`${at}.endPort`, endPort, 'may not be specified when `port` is not specified')];
  if (typeof port === 'string') {
    if (endPort !== undefined)
      errors.push(invalid(`${at}.endPort`, endPort, 'may not be specified when `port` is non-numeric'));
    return [...errors, ...portName(port).map((why) => invalid(`${at}.port`, port, why))];
  }
  errors.push(...portNumber(port).map((why) => invalid(`${at}.port`, port, why)));
  if (endPort === undefined) return errors;
  if (endPort < port) errors.push(invalid(`${at}.endPort`, port, 'must be greater than or equal to `port`'));
  return [...errors, ...portNumber(endPort).map((why) => invalid(`${at}.endPort`, endPort, why))];
}

function validatePeer({ podSelector, namespaceSelector, ipBlock }: Peer, at: string): FieldError[] {
  const errors = [
    ...validateLabelSelector(podSelector, `${at}.podSelector`),
    ...validateLabelSelector(namespaceSelector, `${at}.namespaceSelector`),
  ];
  const hasSelector = podSelector !== undefined || namespaceSelector !== undefined;
  if (ipBlock === undefined) return hasSelector ? errors : [required(at, 'must specify a peer')];
  errors.push(...validateBlock(ipBlock, `${at}.ipBlock`));
  if (hasSelector) errors.push(forbiddenField(at, 'may not specify both ipBlock and another peer'));
  return errors;
}

function validateBlock({ cidr, except = [] }: NonNullable<Peer['ipBlock']>, at: string): FieldError[] {
  if (!cidr) return [required(`${at}.cidr`)];
  if (!isCidr(cidr)) return [invalid(`${at}.cidr`, cidr, NOT_A_CIDR)];
  return except.flatMap((hole, i) => {
    if (!isCidr(hole)) return [invalid(`${at}.except[${i}]`, hole, NOT_A_CIDR)];
    return isStrictSubnet(hole, cidr) ? [] : [invalid(`${at}.except[${i}]`, hole, 'must be a strict subset of `cidr`')];
  });
}
