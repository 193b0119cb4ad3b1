import type { KubeObject } from '../../api/objects.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { type Fault, isGranted, type Reference, type ReferenceGrant } from './gateway-objects.ts';

/** Follows a reference to a certificate with its key. `secret` is `namespace/name`, and is set for a missing Secret too. */
export function readCertificate(
  from: KubeObject,
  reference: Reference,
  grants: readonly ReferenceGrant[],
  cluster: ClusterView,
): { secret?: string; pem?: string; fault?: Fault } {
  const { group = '', kind = 'Secret', namespace = from.metadata?.namespace ?? '', name } = reference;
  const secret = `${namespace}/${name}`;
  if (!isGranted(from, { kind, namespace, name }, grants))
    return { fault: { reason: 'RefNotPermitted', message: `No ReferenceGrant allows the use of ${secret}` } };
  const fault = { reason: 'InvalidCertificateRef', message: `${secret} is no Secret with a certificate and its key` };
  if (group !== '' || kind !== 'Secret') return { fault };
  const pem = cluster.keyPair(namespace, name);
  return pem === undefined ? { secret, fault } : { secret, pem };
}

/** Follows references to authorities. `fault` is about the first wrong one; `refusal` is set when none is left. */
export function readAuthorities(
  from: KubeObject,
  references: readonly Reference[],
  grants: readonly ReferenceGrant[],
  cluster: ClusterView,
): { pem: string; fault: Fault | undefined; refusal: Fault | undefined } {
  const found = references.map(
    ({ group = '', kind = '', namespace = from.metadata?.namespace ?? '', name }): string | Fault => {
      if (group !== '' || (kind !== 'ConfigMap' && kind !== 'Secret'))
        return {
          reason: 'InvalidCACertificateKind',
          message: `An authority must be in a ConfigMap or a Secret, not a ${kind}`,
        };
      if (!isGranted(from, { kind, namespace, name }, grants))
        return { reason: 'RefNotPermitted', message: `No ReferenceGrant allows the use of ${namespace}/${name}` };
      const message = `${namespace}/${name} is no ${kind} with certificates in "ca.crt"`;
      return cluster.authorities(kind, namespace, name) ?? { reason: 'InvalidCACertificateRef', message };
    },
  );
  const pem = found.filter((one) => typeof one === 'string').join('');
  const refusal =
    pem === '' ? { reason: 'NoValidCACertificate', message: 'No reference leads to an authority' } : undefined;
  return { pem, fault: found.find((one) => typeof one !== 'string'), refusal };
}
