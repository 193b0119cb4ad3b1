import { isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import {
  annotationOf,
  BETA_STORAGE_PROVISIONER,
  boundVolume,
  claimNamesOf,
  SELECTED_NODE,
  STORAGE_PROVISIONER,
} from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { isReason } from '../../api/status.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts';
import { persistentVolumeClaims, persistentVolumes, pods, storageClasses } from '../../client/resources.ts';
import { WrittenCache } from '../../client/written-cache.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { runTogether } from '../../process/run-together.ts';
import { boundClaim, boundClaimStatus, planClaim, type Told } from './claim-plan.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { planVolume, undeletable, unboundVolume } from './volume-plan.ts';

/** A claim that waits says so again after this long, before its last Event expires. */
const TELL_AGAIN_MS = 15 * 60_000;
const CLAIM = 'claim:';
const VOLUME = 'volume:';

type ClaimPhase = 'Pending' | 'Bound' | 'Lost';

/** Index of pods by the claims that they use, as `namespace/name`. */
export const BY_CLAIM = {
  claim: (pod: Pod): readonly string[] =>
    [...claimNamesOf(pod).values()].map((name) => `${pod.metadata?.namespace ?? ''}/${name}`),
};

/** Gives claims their volumes, and takes back the volumes of claims that are gone (pkg/controller/volume/persistentvolume). */
export const createVolumeBinder: CreateController = (context) => {
  const claimInformer = context.informers.of(persistentVolumeClaims);
  const volumeInformer = context.informers.of(persistentVolumes);
  const classInformer = context.informers.of(storageClasses);
  const podInformer = context.informers.of(pods, BY_CLAIM);
  const recorder = context.recorder('persistentvolume-controller');
  const binder = new Binder(context, recorder, {
    claims: new WrittenCache(claimInformer),
    volumes: new WrittenCache(volumeInformer),
    classes: () => classInformer.lister.list(),
    podsOf: (claim) => podInformer.lister.byIndex('claim', claim),
  });
  const controller = queuedController({
    name: 'persistentvolume-binder',
    context,
    needs: [claimInformer, volumeInformer, classInformer, podInformer],
    // Two at once could give one volume to two claims.
    workers: 1,
    connect: (queue) => {
      const lookAtPending = (): void => {
        for (const claim of claimInformer.lister.list())
          if (claim.status?.phase !== 'Bound') queue.add(CLAIM + keyOf(claim));
      };
      claimInformer.onChange((before, now) => {
        const claim = now ?? before;
        if (claim === undefined) return;
        queue.add(CLAIM + keyOf(claim));
        if (claim.spec?.volumeName) queue.add(VOLUME + claim.spec.volumeName);
      });
      volumeInformer.onChange((before, now) => {
        const volume = now ?? before;
        if (volume === undefined) return;
        queue.add(VOLUME + keyOf(volume));
        const { claimRef } = volume.spec ?? {};
        if (claimRef !== undefined) queue.add(`${CLAIM}${claimRef.namespace}/${claimRef.name}`);
        else if (now?.status?.phase === 'Available') lookAtPending();
      });
      classInformer.onChange((_before, now) => now !== undefined && lookAtPending());
      // A claim that waits for a pod has an Event that names the pod.
      podInformer.onChange((before, now) => {
        if (now === undefined || (before !== undefined && before.spec?.nodeName === now.spec?.nodeName)) return;
        for (const key of BY_CLAIM.claim(now)) queue.add(CLAIM + key);
      });
    },
    reconcile: async (key, signal, queue) =>
      key.startsWith(CLAIM)
        ? binder.syncClaim(key.slice(CLAIM.length), signal, queue)
        : binder.syncVolume(key.slice(VOLUME.length), signal, queue),
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};

interface Caches {
  readonly claims: WrittenCache<PersistentVolumeClaim>;
  readonly volumes: WrittenCache<PersistentVolume>;
  readonly classes: () => Parameters<typeof planClaim>[0]['classes'];
  readonly podsOf: (claim: string) => readonly Pod[];
}

class Binder {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;
  readonly #caches: Caches;
  /** What was last said of each claim that waits, and when. */
  readonly #told = new Map<string, { readonly message: string; readonly atMs: number }>();

  constructor(context: ControllerContext, recorder: EventRecorder, caches: Caches) {
    this.#context = context;
    this.#recorder = recorder;
    this.#caches = caches;
  }

  async syncClaim(key: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const { claims, volumes, classes, podsOf } = this.#caches;
    const { namespace, name } = splitKey(key);
    const claim = claims.get(namespace, name);
    if (claim === undefined) {
      this.#told.delete(key);
      return;
    }
    const users = podsOf(key).filter((pod) => !isPodTerminal(pod));
    const waitingPods = users.filter(({ spec }) => !spec?.nodeName).map(({ metadata }) => metadata?.name ?? '');
    const placedOn = users.find(({ spec }) => spec?.nodeName)?.spec?.nodeName;
    const plan = planClaim({ claim, volumes: volumes.list(), classes: classes(), waitingPods, placedOn });
    switch (plan.act) {
      case 'bind':
        this.#told.delete(key);
        return this.#bind(claim, plan.volume, signal);
      case 'set-class':
        await this.#updateClaim({ ...claim, spec: { ...claim.spec, storageClassName: plan.className } }, signal);
        return;
      case 'select-node':
        await this.#updateClaim(withAnnotations(claim, { [SELECTED_NODE]: plan.node }), signal);
        return;
      case 'provision':
        return this.#provision(claim, plan.provisioner, signal, queue);
      case 'wait':
        if (plan.told !== undefined) this.#tellWaiting(claim, plan.told, queue);
        await this.#setClaimPhase(claim, 'Pending', signal);
        return;
      case 'lose':
        if (await this.#setClaimPhase(claim, 'Lost', signal)) this.#tell(claim, 'PersistentVolumeClaim', plan.told);
        return;
      default:
        return plan satisfies never;
    }
  }

  async syncVolume(name: string, signal: AbortSignal, queue: WorkQueue): Promise<void> {
    const volume = this.#caches.volumes.get('', name);
    if (volume === undefined) return;
    const claim = await this.#claimOf(volume, signal);
    const plan = planVolume(volume, claim);
    switch (plan.act) {
      case 'set-phase':
        await this.#setVolumePhase(volume, plan.phase, signal);
        return;
      case 'reclaim':
        return this.#reclaim(volume, signal);
      case 'unbind':
        await this.#setVolumePhase(await this.#updateVolume(unboundVolume(volume), signal), 'Available', signal);
        return;
      case 'look-at-claim':
        if (claim !== undefined) queue.add(CLAIM + keyOf(claim));
        return;
      case 'tell-mode-mismatch':
        if (claim !== undefined)
          this.#tellWaiting(
            claim,
            modeMismatch(`Cannot bind PersistentVolume "${name}" to requested PersistentVolumeClaim`),
            queue,
          );
        return;
      default:
        return plan satisfies never;
    }
  }

  /** The claim that the volume names; the server is asked before one counts as gone, for its data may go with it. */
  async #claimOf({ spec, status }: PersistentVolume, signal: AbortSignal): Promise<PersistentVolumeClaim | undefined> {
    const { namespace = '', name = '', uid = '' } = spec?.claimRef ?? {};
    if (uid === '') return undefined;
    const known = this.#caches.claims.get(namespace, name);
    if (known?.metadata?.uid === uid) return known;
    if (known === undefined && (status?.phase === 'Released' || status?.phase === 'Failed')) return undefined;
    try {
      const claim = await this.#context.client.get(persistentVolumeClaims, namespace, name, { signal });
      return claim.metadata?.uid === uid ? claim : undefined;
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    }
  }

  /** Both sides name each other and are Bound. Whatever of the four writes is missing is made up for by the next call. */
  async #bind(claim: PersistentVolumeClaim, given: PersistentVolume, signal: AbortSignal): Promise<void> {
    const named = boundVolume(given, claim);
    const volume = named === undefined ? given : await this.#updateVolume(named, signal);
    await this.#setVolumePhase(volume, 'Bound', signal);
    const naming = boundClaim(claim, volume);
    const bound = naming === undefined ? claim : await this.#updateClaim(naming, signal);
    const status = boundClaimStatus(bound, volume);
    if (!sameJson(status, bound.status)) await this.#updateClaim({ ...bound, status }, signal, 'status');
  }

  /** Tells provisioners whose turn it is (provisionClaimOperationExternal). */
  async #provision(
    claim: PersistentVolumeClaim,
    provisioner: string,
    signal: AbortSignal,
    queue: WorkQueue,
  ): Promise<void> {
    const asked = { [BETA_STORAGE_PROVISIONER]: provisioner, [STORAGE_PROVISIONER]: provisioner };
    if (annotationOf(claim, STORAGE_PROVISIONER) !== provisioner)
      await this.#updateClaim(withAnnotations(claim, asked), signal);
    const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`;
    this.#tellWaiting(claim, { type: 'Normal', reason: 'ExternalProvisioning', message }, queue);
  }

  async #reclaim(given: PersistentVolume, signal: AbortSignal): Promise<void> {
    const { phase } = given.status ?? {};
    const volume =
      phase === 'Released' || phase === 'Failed' ? given : await this.#setVolumePhase(given, 'Released', signal);
    if (isDeleting(volume)) return;
    switch (volume.spec?.persistentVolumeReclaimPolicy) {
      case 'Delete': {
        const why = undeletable(volume);
        if (why !== undefined) await this.#fail(volume, 'VolumeFailedDelete', why, signal);
        return;
      }
      case 'Recycle':
        return this.#fail(volume, 'VolumeFailedRecycle', 'No recycler plugin found for the volume!', signal);
      default: // Retain: a person decides
    }
  }

  async #fail(volume: PersistentVolume, reason: string, message: string, signal: AbortSignal): Promise<void> {
    if (volume.status?.phase === 'Failed') return;
    const failed = await this.#setVolumePhase(volume, 'Failed', signal, message);
    this.#tell(failed, 'PersistentVolume', { type: 'Warning', reason, message });
  }

  /** @returns whether it was another before */
  async #setClaimPhase(claim: PersistentVolumeClaim, phase: ClaimPhase, signal: AbortSignal): Promise<boolean> {
    const { accessModes: _, capacity: __, currentVolumeAttributesClassName: ___, ...rest } = claim.status ?? {};
    const status = { ...rest, phase };
    if (!sameJson(status, claim.status)) await this.#updateClaim({ ...claim, status }, signal, 'status');
    return claim.status?.phase !== phase;
  }

  async #setVolumePhase(
    volume: PersistentVolume,
    phase: 'Available' | 'Bound' | 'Released' | 'Failed',
    signal: AbortSignal,
    message?: string,
  ): Promise<PersistentVolume> {
    if (volume.status?.phase === phase) return volume;
    const { message: _, lastPhaseTransitionTime: __, ...rest } = volume.status ?? {};
    const status = { ...rest, phase, ...(message === undefined ? {} : { message }) };
    return this.#updateVolume({ ...volume, status }, signal, 'status');
  }

  async #updateClaim(
    claim: PersistentVolumeClaim,
    signal: AbortSignal,
    subresource?: 'status',
  ): Promise<PersistentVolumeClaim> {
    const options = { signal, ...(subresource === undefined ? {} : { subresource }) };
    return this.#caches.claims.put(await this.#context.client.update(persistentVolumeClaims, claim, options));
  }

  async #updateVolume(
    volume: PersistentVolume,
    signal: AbortSignal,
    subresource?: 'status',
  ): Promise<PersistentVolume> {
    const options = { signal, ...(subresource === undefined ? {} : { subresource }) };
    return this.#caches.volumes.put(await this.#context.client.update(persistentVolumes, volume, options));
  }

  /** Says why a claim waits: once, and again before the Event expires. */
  #tellWaiting(claim: PersistentVolumeClaim, told: Told, queue: WorkQueue): void {
    const key = keyOf(claim);
    const nowMs = this.#context.clock.monotonicMs();
    const last = this.#told.get(key);
    queue.addAfter(CLAIM + key, TELL_AGAIN_MS);
    if (last?.message === told.message && nowMs - last.atMs < TELL_AGAIN_MS) return;
    this.#told.set(key, { message: told.message, atMs: nowMs });
    this.#tell(claim, 'PersistentVolumeClaim', told);
  }

  #tell(about: KubeObject, kind: string, { type, reason, message }: Told): void {
    this.#recorder.record(referenceTo(about, 'v1', kind), type, reason, message);
  }
}

function withAnnotations(claim: PersistentVolumeClaim, more: Readonly<Record<string, string>>): PersistentVolumeClaim {
  return { ...claim, metadata: { ...claim.metadata, annotations: { ...claim.metadata?.annotations, ...more } } };
}

function modeMismatch(what: string): Told {
  return { type: 'Warning', reason: 'VolumeMismatch', message: `${what} due to incompatible volumeMode.` };
}
