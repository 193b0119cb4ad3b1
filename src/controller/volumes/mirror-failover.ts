import { mirrorHealth } from '../../api/mirror-health.ts';
import { isMirrored, MIRROR_FINALIZER, MIRROR_PROVISIONER, withRecord } from '../../api/mirror-record.ts';
import type { MirrorFacts } from '../../api/mirror-volume-plan.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolume } from '../../api/objects.ts';
import { sizeOf } from '../../api/persistent-volume.ts';
import { parseUnits } from '../../api/quantity.ts';
import { ignoring } from '../../api/status.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { type LastingFact, LastingEvents } from '../../client/lasting-events.ts';
import { readMirror, type SeenVolume } from '../../client/read-mirror.ts';
import { persistentVolumes, pods } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController } from '../controller.ts';
import { readyStatus } from '../nodes/node-health.ts';
import { MirrorCaches } from './mirror-facts.ts';
import { isFencedOff, isStranded, nextRecord } from './mirror-plan.ts';
import { deleteReleased } from './provisioned-volumes.ts';

/** For the time that a board has been away, and for Events that would end. */
const AGAIN_MS = 60_000;

/**
 * Takes mirrored volumes from lost boards and lets their pods start elsewhere, replaces copies whose boards stay away, says
 * which volumes are at risk, and deletes released ones. The bytes are the boards' business (mirror/).
 */
export const createMirrorFailover: CreateController = (context) => {
  const { client, clock } = context;
  const caches = new MirrorCaches(context);
  const recorder = context.recorder(MIRROR_PROVISIONER);
  const events = new LastingEvents(recorder, clock);

  const releasePods = async (seen: SeenVolume, { users }: MirrorFacts, signal: AbortSignal): Promise<void> => {
    for (const pod of users) {
      const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
      const claimed = caches
        .volumesOf(pod)
        .map((volume) => (volume?.metadata?.name === seen.volume.metadata?.name ? seen.volume : volume));
      const isFenced = isFencedOff(pod, caches.nodes.lister.get('', pod.spec?.nodeName ?? ''), claimed);
      if (!isFenced && !isStranded(pod, seen.record, clock.nowMs())) continue;
      await client
        .delete(
          pods,
          { namespace, name },
          { ...(isFenced ? { gracePeriodSeconds: 0 } : {}), preconditions: { uid }, signal },
        )
        .catch(ignoring('NotFound', 'Conflict'));
    }
  };

  const warnings = ({ volume, record }: SeenVolume, { nodes, users }: MirrorFacts): readonly LastingFact[] => {
    const about = volume.spec?.claimRef;
    if (about === undefined || volume.status?.phase !== 'Bound') return [];
    const { level, problem, advice } = mirrorHealth(record, nodes, about);
    const facts: LastingFact[] = [];
    const warn = (reason: string, message: string, to = about): number =>
      facts.push({ about: to, type: 'Warning', reason, message });
    // A new volume's second copy is filled within moments, and its board says so if not.
    const isNew =
      record.copies.every(({ staleSince }) => staleSince === undefined) &&
      record.copies.some(({ state }) => state === 'partial');
    // Always the same words: an Event for each step of a repair would use up the claim's allowance.
    if (level === 'exposed' && !isNew) warn('NotMirrored', `only one running board has a fresh copy: ${advice}`);
    if (level === 'down')
      for (const to of [about, ...users.map((pod) => referenceTo(pod, 'v1', 'Pod'))])
        warn('NoFreshCopy', `${problem}; ${advice}`, to);
    return facts;
  };

  /** Boards take their own copies out of the record; one that was removed from the cluster cannot. */
  const finish = async ({ volume, record }: SeenVolume, signal: AbortSignal): Promise<void> => {
    const { finalizers = [] } = volume.metadata ?? {};
    const isHeld = record.copies.some(({ board }) => caches.nodes.lister.get('', board) !== undefined);
    if (isHeld || !finalizers.includes(MIRROR_FINALIZER)) return;
    const metadata = { ...volume.metadata, finalizers: finalizers.filter((one) => one !== MIRROR_FINALIZER) };
    await client.update(persistentVolumes, { ...volume, metadata }, { signal }).catch(ignoring('NotFound'));
  };

  const reconcile = async (name: string, signal: AbortSignal): Promise<boolean> => {
    const seen = await readMirror(client, name, clock.nowMs(), { signal });
    const facts = caches.factsOf(seen?.volume.spec?.claimRef);
    events.say(name, seen === undefined ? [] : warnings(seen, facts));
    if (seen === undefined) return false;
    const { volume } = seen;
    if (volume.status?.phase !== 'Bound' && isDeleting(volume)) return finish(seen, signal).then(() => true);
    const record = nextRecord(seen, parseUnits(sizeOf(volume)), facts);
    if (record !== undefined) await client.update(persistentVolumes, withRecord(volume, record), { signal });
    else await Promise.all([releasePods(seen, facts, signal), deleteReleased(client, volume, signal)]);
    return true;
  };

  const controller = queuedController({
    name: 'mirror-failover',
    context,
    workers: 4,
    needs: caches.all,
    connect: (queue) => {
      const add = (volume: PersistentVolume | undefined): void => {
        if (volume !== undefined && isMirrored(volume)) queue.add(volume.metadata?.name ?? '');
      };
      caches.volumes.onChange((before, now) => add(now ?? before));
      caches.nodes.onChange((before, now) => {
        if (before === undefined || now === undefined || readyStatus(before) !== readyStatus(now))
          caches.volumes.lister.list().forEach(add);
      });
      caches.pods.onChange((before, now) => {
        const pod = now ?? before;
        if (pod !== undefined && (before === undefined || now === undefined || isDeleting(now)))
          caches.volumesOf(pod).forEach(add);
      });
    },
    reconcile: async (name, signal, queue) => {
      if (await reconcile(name, signal)) queue.addAfter(name, AGAIN_MS);
    },
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};
