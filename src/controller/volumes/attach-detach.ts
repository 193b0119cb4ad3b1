import { createHash } from 'node:crypto';
import type { PersistentVolume, Pod, VolumeAttachment } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { ignoring } from '../../api/status.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import {
  csiDrivers,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  volumeAttachments,
} from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { isAttachable, planAttachments } from './attach-plan.ts';
import { type CreateController, queuedController } from '../controller.ts';
import { readyStatus } from '../nodes/node-health.ts';
import { byNodeName } from '../nodes/node-name-index.ts';

const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
/** A blocked volume is looked at again after this, and its pod told again. */
const BLOCKED_MS = 30_000;

/** Asks storage drivers to attach volumes where pods are, and to detach them where none is left (pkg/controller/volume/attachdetach). */
export const createAttachDetachController: CreateController = (context) => {
  const podInformer = context.informers.of(pods, { node: byNodeName });
  const nodeInformer = context.informers.of(nodes);
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes);
  const drivers = context.informers.of(csiDrivers);
  const attachments = context.informers.of(volumeAttachments);
  const recorder = context.recorder('attachdetach-controller');

  const volumesOf = (pod: Pod): readonly PersistentVolume[] =>
    [...claimNamesOf(pod).values()].flatMap((name) => {
      const claim = claims.lister.get(pod.metadata?.namespace ?? '', name);
      return volumes.lister.get('', claim?.spec?.volumeName ?? '') ?? [];
    });
  const driver = (name: string): ReturnType<typeof drivers.lister.get> => drivers.lister.get('', name);

  const sync = async (nodeName: string, signal: AbortSignal): Promise<boolean> => {
    const node = nodeInformer.lister.get('', nodeName);
    const here = podInformer.lister.byIndex('node', nodeName).filter((pod) => !isPodTerminal(pod));
    const isOff =
      node === undefined ||
      (readyStatus(node) !== 'True' && (node.spec?.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE));
    const wanted = new Map(here.flatMap(volumesOf).map((volume) => [volume.metadata?.name, volume]));
    const plan = planAttachments(
      {
        nodeName,
        wanted: node === undefined ? [] : [...wanted.values()],
        driver,
        attachments: attachments.lister.list(),
        inUse: node?.status?.volumesInUse ?? [],
        isOff,
      },
      (name) => volumes.lister.get('', name),
    );
    for (const volume of plan.attach)
      await context.client
        .create(volumeAttachments, attachmentOf(volume, nodeName), { signal })
        .catch(ignoring('AlreadyExists'));
    for (const { metadata } of plan.detach)
      await context.client
        .delete(volumeAttachments, { namespace: '', name: metadata?.name ?? '' }, { signal })
        .catch(ignoring('NotFound'));
    for (const volume of plan.blocked) tellBlocked(here, volume);
    // Upstream's kubelet mounts only what this list names.
    if (node !== undefined && !sameJson(node.status?.volumesAttached, plan.attached)) {
      const body = { status: { volumesAttached: plan.attached } };
      const key = { namespace: '', name: nodeName };
      await context.client
        .patch(nodes, key, { type: 'merge', body }, { subresource: 'status', signal })
        .catch(ignoring('NotFound'));
    }
    return plan.blocked.length > 0;
  };

  const tellBlocked = (here: readonly Pod[], volume: PersistentVolume): void => {
    const name = volume.metadata?.name ?? '';
    const message = `Multi-Attach error for volume "${name}" Volume is already exclusively attached to one node and can't be attached to another`;
    for (const pod of here)
      if (volumesOf(pod).some(({ metadata }) => metadata?.name === name))
        recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Warning', 'FailedAttachVolume', message);
  };

  const controller = queuedController({
    name: 'attachdetach',
    context,
    needs: [podInformer, nodeInformer, claims, volumes, drivers, attachments],
    connect: (queue) => {
      podInformer.onChange((before, now) => {
        const pod = now ?? before;
        if (pod === undefined || claimNamesOf(pod).size === 0) return;
        for (const name of byNodeName(pod)) queue.add(name);
      });
      nodeInformer.onChange((before, now) => {
        const isSame =
          before !== undefined && now !== undefined && sameJson(before.status?.volumesInUse, now.status?.volumesInUse);
        if (!isSame || !sameJson(before.spec?.taints, now.spec?.taints))
          queue.add((now ?? before)?.metadata?.name ?? '');
      });
      attachments.onChange((before, now) => {
        if (now !== undefined) return queue.add(now.spec.nodeName);
        // Another node may wait for it.
        if (before !== undefined)
          for (const { metadata } of nodeInformer.lister.list()) queue.add(metadata?.name ?? '');
      });
      volumes.onChange((_before, now) => {
        if (now === undefined || !isAttachable(now, driver)) return;
        for (const { metadata } of nodeInformer.lister.list()) queue.add(metadata?.name ?? '');
      });
    },
    reconcile: async (name, signal, queue) => {
      if (await sync(name, signal)) queue.addAfter(name, BLOCKED_MS);
    },
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};

/** What the driver's attacher acts upon; its name is how the kubelet finds it. */
function attachmentOf({ metadata, spec }: PersistentVolume, nodeName: string): VolumeAttachment {
  const { driver = '', volumeHandle = '' } = spec?.csi ?? {};
  const hash = createHash('sha256').update(volumeHandle + driver + nodeName);
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: `csi-${hash.digest('hex')}` },
    spec: { attacher: driver, nodeName, source: { persistentVolumeName: metadata?.name ?? '' } },
  };
}
