import { controllerRefOf } from '../../api/object-facts.ts';
import type { Pod, ResourceClaim, ResourceClaimTemplate } from '../../api/objects.ts';
import { consumerOf, deviceClaimsOf, isReservedFor, whyNotOwn, type DeviceClaimRef } from '../../api/pod-devices.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Lister } from '../../client/informer.ts';
import { pods, resourceClaims } from '../../client/resources.ts';
import type { WrittenCache } from '../../client/written-cache.ts';
import { controllerRefTo } from '../workloads/controller-ref.ts';

/** Where claims are found, and written. */
export interface ClaimSources {
  readonly client: ApiClient;
  /** Shows what was created at once, so that no claim is made twice. */
  readonly claims: WrittenCache<ResourceClaim>;
  readonly templates: Lister<ResourceClaimTemplate>;
}

/** Says which of its pod's claims a ResourceClaim was made for. */
const POD_CLAIM = 'resource.kubernetes.io/pod-claim-name';
/** A name of 63 characters less a hyphen and the five at random. */
const BASE_LENGTH_MAX = 57;

/** Creates what the pod's templates ask for and is not there, and writes the names into the pod's status. @throws StatusError */
export async function makeClaims(pod: Pod, sources: ClaimSources, signal: AbortSignal): Promise<void> {
  const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
  const made: { name: string; resourceClaimName: string }[] = [];
  for (const ref of deviceClaimsOf(pod)) {
    const known = ref.name === undefined ? undefined : sources.claims.get(namespace, ref.name);
    if (ref.template === undefined || (known !== undefined && whyNotOwn(pod, known) === undefined)) continue;
    const claim = madeBefore(pod, ref, sources) ?? (await makeClaim(pod, ref, sources, signal));
    made.push({ name: ref.podClaim, resourceClaimName: claim.metadata?.name ?? '' });
  }
  if (made.length === 0) return;
  const body = { metadata: { uid }, status: { resourceClaimStatuses: made } };
  const options = { subresource: 'status', signal };
  await sources.client.patch(pods, { namespace, name }, { type: 'strategic', body }, options);
}

/** Lets a pod that has a node use the claims that have devices already. @throws StatusError */
export async function reserveClaims(pod: Pod, { client, claims }: ClaimSources, signal: AbortSignal): Promise<void> {
  for (const { name = '', template } of deviceClaimsOf(pod)) {
    const claim = claims.get(pod.metadata?.namespace ?? '', name);
    if (claim?.status?.allocation === undefined || isReservedFor(pod, claim)) continue;
    if (template !== undefined && whyNotOwn(pod, claim) !== undefined) continue;
    const status = { ...claim.status, reservedFor: [...(claim.status.reservedFor ?? []), consumerOf(pod)] };
    claims.put(await client.update(resourceClaims, { ...claim, status }, { subresource: 'status', signal }));
  }
}

/** A claim that was made for the pod, and whose name did not get into the pod's status. */
function madeBefore(pod: Pod, { podClaim }: DeviceClaimRef, { claims }: ClaimSources): ResourceClaim | undefined {
  return claims
    .list()
    .find(
      (claim) =>
        controllerRefOf(claim)?.uid === pod.metadata?.uid && claim.metadata?.annotations?.[POD_CLAIM] === podClaim,
    );
}

async function makeClaim(
  pod: Pod,
  { podClaim, template: templateName = '' }: DeviceClaimRef,
  { client, claims, templates }: ClaimSources,
  signal: AbortSignal,
): Promise<ResourceClaim> {
  const { namespace = '', name = '' } = pod.metadata ?? {};
  const template = templates.get(namespace, templateName);
  if (template === undefined)
    throw new Error(
      `PodResourceClaim ${podClaim}: resource claim template "${templateName}": resourceclaimtemplate.resource.k8s.io "${templateName}" not found`,
    );
  const { labels, annotations } = template.spec.metadata ?? {};
  const claim: ResourceClaim = {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceClaim',
    metadata: {
      namespace,
      generateName: baseOf(name, podClaim),
      ownerReferences: [controllerRefTo(pod, 'v1', 'Pod')],
      annotations: { ...annotations, [POD_CLAIM]: podClaim },
      ...(labels === undefined ? {} : { labels }),
    },
    spec: template.spec.spec,
  };
  return claims.put(await client.create(resourceClaims, claim, { signal }));
}

/** Both names, each cut in the measure of its length when they are too long together. */
function baseOf(podName: string, podClaim: string): string {
  const whole = `${podName}-${podClaim}-`;
  if (whole.length <= BASE_LENGTH_MAX) return whole;
  const cut = (text: string): string => text.slice(0, Math.floor((text.length * BASE_LENGTH_MAX) / whole.length));
  return `${cut(podName)}-${cut(podClaim)}`;
}
