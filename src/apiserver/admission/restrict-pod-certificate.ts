import type { Pod, PodCertificateRequest } from '../../api/objects.ts';
import type { AdmissionAttributes } from './admission.ts';

/**
 * Why a node may not send this PodCertificateRequest; undefined when it may. Signers believe what a request says of its pod,
 * so each name and uid must be that of a pod on this node.
 * @param mayAskFor whether RBAC lets the node ask a signer that none of the pod's volumes names
 * @throws StatusError NotFound when the node, the pod or its service account is missing
 */
export async function whyNotPodCertificate(
  { operation, subresource, object, namespace, registry }: AdmissionAttributes,
  node: string,
  mayAskFor: (signerName: string, serviceAccount: string) => Promise<boolean>,
): Promise<string | undefined> {
  if (operation !== 'CREATE' || subresource !== '') return `unexpected operation ${operation}`;
  const { spec } = object as unknown as PodCertificateRequest;
  if (spec.nodeName !== node)
    return `PodCertificateRequest.Spec.NodeName="${spec.nodeName}", which is not the requesting node "${node}"`;
  const pod = await registry.get<Pod>('pods', namespace, spec.podName);
  const which = `pod "${namespace}/${spec.podName}"`;
  if (pod.spec?.nodeName !== node)
    return `${which} is not running on node "${node}" named in the PodCertificateRequest`;
  if (pod.metadata?.annotations?.['kubernetes.io/config.mirror'] !== undefined) return `${which} is a mirror pod`;
  if (spec.serviceAccountName !== pod.spec.serviceAccountName)
    return `PodCertificateRequest for ${which} contains a serviceAccountName that differs from the running pod's`;
  const owners = [
    ['pod', spec.podUID, pod],
    ['node', spec.nodeUID, await registry.get('nodes', '', node)],
    [
      'service account',
      spec.serviceAccountUID,
      await registry.get('serviceaccounts', namespace, spec.serviceAccountName),
    ],
  ] as const;
  for (const [kind, uid, { metadata }] of owners)
    if (uid !== metadata?.uid)
      return `PodCertificateRequest for ${which} names ${kind} UID "${uid}", which differs from the running ${kind}'s`;
  const sources = (pod.spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  if (sources.some(({ podCertificate }) => podCertificate?.signerName === spec.signerName)) return undefined;
  if (await mayAskFor(spec.signerName, spec.serviceAccountName)) return undefined;
  return `${which} does not mount a podCertificate projected volume for signer "${spec.signerName}"`;
}
