import { isMirrored } from '../../api/mirror-record.ts';
import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../api/objects.ts';
import { isDeleting } from '../../api/object-facts.ts';
import {
  annotationOf,
  BIND_COMPLETED,
  boundVolume,
  claimNamesOf,
  classOfClaim,
  findVolume,
  fitsNode,
  NO_PROVISIONER,
  requestedSize,
  SELECTED_NODE,
} from '../../api/persistent-volume.ts';
import { compareQuantity } from '../../api/quantity.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { StateKey, unresolvable, type Plugin } from '../framework.ts';
import type { NodeInfo } from '../node-info.ts';
import type { PluginFactory } from '../plugin-handle.ts';
import type { PodInfo } from '../pod-info.ts';
import type { VolumeView } from '../volume-view.ts';

/** What a node means for the claims that have no volume yet. */
interface NodePlan {
  readonly bindings: readonly { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume }[];
  /** Claims whose volumes are still to be made, on or for the node. */
  readonly provisions: readonly PersistentVolumeClaim[];
}

interface ClaimsOfPod {
  readonly bound: readonly PersistentVolumeClaim[];
  readonly unbound: readonly PersistentVolumeClaim[];
  readonly plans: Map<string, NodePlan>;
  /** Promised to this pod, and shown to all others, once it is reserved. */
  promised: { readonly volumes: PersistentVolume[]; readonly claims: PersistentVolumeClaim[] };
}

const CLAIMS = new StateKey<ClaimsOfPod>('VolumeBinding');
/** Provisioners may take their time (VolumeBindingArgs, bindTimeoutSeconds). */
const TIMEOUT_SECONDS = 600;

/** Keeps pods to where their volumes are, and binds the claims that wait for the pod's place (KEP-490). Args: `bindTimeoutSeconds`. */
export const createVolumeBinding: PluginFactory = (args, { client, clock, volumes: view }): Plugin => {
  const timeoutMs = Number(args['bindTimeoutSeconds'] ?? TIMEOUT_SECONDS) * 1000;
  return {
    name: 'VolumeBinding',
    followsStorage: true,
    preFilter({ pod, state }) {
      const names = claimNamesOf(pod.pod);
      if (names.size === 0) return 'skip';
      const claims: PersistentVolumeClaim[] = [];
      for (const [volume, name] of names) {
        const claim = view.claims.get(pod.namespace, name);
        const why = missing(pod, { volume, name }, claim);
        if (why !== undefined) return unresolvable(why);
        if (claim !== undefined) claims.push(claim);
      }
      const unbound = claims.filter((claim) => !isBound(claim));
      if (!unbound.every((claim) => isDelayed(view, claim)))
        return unresolvable('pod has unbound immediate PersistentVolumeClaims');
      state.write(CLAIMS, {
        bound: claims.filter(isBound),
        unbound: unbound.toSorted((a, b) => compareQuantity(requestedSize(a), requestedSize(b))),
        plans: new Map(),
        promised: { volumes: [], claims: [] },
      });
      return undefined;
    },
    filter({ state }, node) {
      const claims = state.read(CLAIMS);
      if (claims === undefined) return undefined;
      const plan = planNode(view, claims, node);
      if (typeof plan === 'string') return unresolvable(plan);
      claims.plans.set(node.name, plan);
      return undefined;
    },
    reserve({ state }, nodeName) {
      const claims = state.read(CLAIMS);
      const plan = claims?.plans.get(nodeName);
      if (claims === undefined || plan === undefined) return undefined;
      for (const { claim, volume } of plan.bindings) {
        const kept = boundVolume(volume, claim);
        if (kept !== undefined) claims.promised.volumes.push(view.volumes.put(kept));
      }
      for (const claim of plan.provisions) claims.promised.claims.push(view.claims.put(forNode(claim, nodeName)));
      return undefined;
    },
    unreserve({ state }) {
      const claims = state.read(CLAIMS);
      if (claims === undefined) return;
      for (const volume of claims.promised.volumes) view.volumes.drop(volume);
      for (const claim of claims.promised.claims) view.claims.drop(claim);
      claims.promised = { volumes: [], claims: [] };
    },
    async preBind({ pod, state, snapshot }, nodeName, signal) {
      const claims = state.read(CLAIMS);
      if (claims === undefined || claims.unbound.length === 0) return;
      const { promised } = claims;
      for (const volume of promised.volumes)
        view.volumes.put(await client.update(persistentVolumes, volume, { signal }));
      for (const claim of promised.claims)
        view.claims.put(await client.update(persistentVolumeClaims, claim, { signal }));
      const endMs = clock.monotonicMs() + timeoutMs;
      const node = snapshot.node(nodeName);
      while (!claims.unbound.every((claim) => isReady(view, claim, nodeName, node))) {
        signal.throwIfAborted();
        if (clock.monotonicMs() > endMs) throw new Error(`binding volumes: ${pod.key} has waited for too long`);
        await view.changed(signal);
      }
    },
    mayHelp(pod, event) {
      if (event.resource === 'TargetPod') return true;
      if (event.resource === 'Node') return event.changes.has('added') || event.changes.has('labels');
      if (event.resource !== 'Storage') return false;
      return event.kind !== 'PersistentVolumeClaim' || isClaimOf(pod, event.now.metadata);
    },
  };
};

/** Whether the claim is one of the pod's. */
export function isClaimOf(pod: PodInfo, claim: PersistentVolumeClaim['metadata']): boolean {
  return claim?.namespace === pod.namespace && [...claimNamesOf(pod.pod).values()].includes(claim.name ?? '');
}

function isBound(claim: PersistentVolumeClaim): boolean {
  return Boolean(claim.spec?.volumeName) && annotationOf(claim, BIND_COMPLETED) !== undefined;
}

/** Why the pod cannot be placed whatever the nodes are like; undefined when the claim is good. */
function missing(
  pod: PodInfo,
  { volume, name }: { readonly volume: string; readonly name: string },
  claim: PersistentVolumeClaim | undefined,
): string | undefined {
  const isEphemeral = pod.pod.spec?.volumes?.find((one) => one.name === volume)?.ephemeral !== undefined;
  if (claim === undefined)
    return isEphemeral
      ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
      : `persistentvolumeclaim "${name}" not found`;
  if (claim.status?.phase === 'Lost')
    return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec?.volumeName ?? ''}"`;
  if (isDeleting(claim)) return `persistentvolumeclaim "${name}" is being deleted`;
  const isOwn = (claim.metadata?.ownerReferences ?? []).some(({ uid }) => uid === pod.uid);
  if (isEphemeral && !isOwn)
    return `PVC ${pod.namespace}/${name} was not created for pod ${pod.key} (pod is not owner)`;
  return undefined;
}

/** Whether the claim is bound only once it is known where its pod goes. */
function isDelayed(view: VolumeView, claim: PersistentVolumeClaim): boolean {
  const storageClass = view.classes.get('', classOfClaim(claim));
  return !claim.spec?.volumeName && storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
}

/** What binding on this node would be, or why the node cannot have the pod (FindPodVolumes). */
function planNode(view: VolumeView, { bound, unbound }: ClaimsOfPod, node: NodeInfo): NodePlan | string {
  for (const { spec } of bound) {
    const volume = view.volumes.get('', spec?.volumeName ?? '');
    if (volume === undefined) return 'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)';
    if (fitsNode(volume, node)) continue;
    return isMirrored(volume)
      ? 'node(s) had no fresh copy of a mirrored volume'
      : "node(s) didn't match PersistentVolume's node affinity";
  }
  const bindings: { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume }[] = [];
  const provisions: PersistentVolumeClaim[] = [];
  const taken = new Set<string>();
  for (const claim of unbound) {
    const selected = annotationOf(claim, SELECTED_NODE);
    if (selected !== undefined && selected !== node.name) return NO_VOLUME;
    const volume = selected === undefined ? findVolume(claim, view.volumes.list(), { node, taken }) : undefined;
    if (volume !== undefined) {
      taken.add(volume.metadata?.name ?? '');
      bindings.push({ claim, volume });
      continue;
    }
    const storageClass = view.classes.get('', classOfClaim(claim));
    if (storageClass === undefined || !canProvision(storageClass, node)) return NO_VOLUME;
    if (!hasRoom(view, storageClass, claim, node)) return 'node(s) did not have enough free storage';
    provisions.push(claim);
  }
  return { bindings, provisions };
}

const NO_VOLUME = "node(s) didn't find available persistent volumes to bind";

function canProvision({ provisioner, allowedTopologies = [] }: StorageClass, node: NodeInfo): boolean {
  if (provisioner === '' || provisioner === NO_PROVISIONER) return false;
  if (allowedTopologies.length === 0) return true;
  return allowedTopologies.some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(node.labels[key] ?? '')),
  );
}

/** Whether a provisioner that tells how much it has left, has enough for the node (KEP-1472). */
function hasRoom(
  view: VolumeView,
  { metadata, provisioner }: StorageClass,
  claim: PersistentVolumeClaim,
  node: NodeInfo,
): boolean {
  if (view.csiDrivers.get('', provisioner)?.spec.storageCapacity !== true) return true;
  return view.capacities.list().some(({ storageClassName, nodeTopology, capacity, maximumVolumeSize }) => {
    const largest = maximumVolumeSize ?? capacity;
    const place = selectorOf(nodeTopology);
    return (
      storageClassName === metadata?.name &&
      largest !== undefined &&
      compareQuantity(largest, requestedSize(claim)) >= 0 &&
      place !== null &&
      matchesLabels(place, node.labels)
    );
  });
}

function forNode(claim: PersistentVolumeClaim, nodeName: string): PersistentVolumeClaim {
  const annotations = { ...claim.metadata?.annotations, [SELECTED_NODE]: nodeName };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

/** Whether binder and provisioner are done with the claim. @throws Error when the pod has to be placed anew */
function isReady(
  view: VolumeView,
  { metadata }: PersistentVolumeClaim,
  nodeName: string,
  node: NodeInfo | undefined,
): boolean {
  const name = metadata?.name ?? '';
  const claim = view.claims.get(metadata?.namespace ?? '', name);
  if (claim === undefined) throw new Error(`binding volumes: persistentvolumeclaim "${name}" not found`);
  const selected = annotationOf(claim, SELECTED_NODE);
  if (!isBound(claim)) {
    // The provisioner takes the node's name off when it can do nothing there.
    if (selected === undefined && !hasPromise(view, claim))
      throw new Error(`binding volumes: provisioning failed for PVC "${name}"`);
    if (selected !== undefined && selected !== nodeName)
      throw new Error(`binding volumes: PVC "${name}" is being provisioned for another node`);
    return false;
  }
  const volume = view.volumes.get('', claim.spec?.volumeName ?? '');
  if (volume === undefined) return false;
  if (node !== undefined && !fitsNode(volume, node))
    throw new Error(`binding volumes: pv "${volume.metadata?.name}" node affinity doesn't match node "${nodeName}"`);
  return true;
}

/** Whether a volume that was there is kept for the claim. */
function hasPromise(view: VolumeView, { metadata }: PersistentVolumeClaim): boolean {
  return view.volumes.list().some(({ spec }) => spec?.claimRef?.uid === metadata?.uid);
}
