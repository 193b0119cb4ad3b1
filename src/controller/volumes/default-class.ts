import { NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import type { StorageClass } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { createInformer } from '../../client/informer.ts';
import { configMaps, storageClasses } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { clusterSetting } from '../../settings/cluster-settings.ts';
import { type CreateController, queuedController, queueEach } from '../controller.ts';

const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';
/** Marks a class whose annotation the setting has changed, with the value to go back to. */
const WAS_DEFAULT = 'bramble/was-default-class';

/** Makes `mirrored` the default class in place of `local` while the setting `defaultClass` says so; otherwise touches neither. */
export const createDefaultClass: CreateController = (context) => {
  const { client, reader, clock, log } = context;
  const { namespace, name: map } = NETWORK_SETTINGS;
  const settings = createInformer(reader, configMaps, { namespace, fieldSelector: `metadata.name=${map}`, clock, log });
  const classes = context.informers.of(storageClasses);
  const controller = queuedController({
    name: 'default-class',
    context,
    needs: [settings, classes],
    connect: (queue) => {
      queueEach(classes, queue);
      settings.onChange(() => ['local', 'mirrored'].forEach((name) => queue.add(name)));
    },
    reconcile: async (name, signal) => {
      const found = name === 'local' || name === 'mirrored' ? classes.lister.get('', name) : undefined;
      const isSet = clusterSetting(settings.lister.get(namespace, map)?.data, 'defaultClass') === 'mirrored';
      if (found !== undefined && isSet === (annotationOf(found, WAS_DEFAULT) === undefined))
        await client.update(storageClasses, switched(found), { signal });
    },
  });
  return { run: async (signal) => runTogether([settings, controller], signal) };
};

function switched(storageClass: StorageClass): StorageClass {
  const { metadata } = storageClass;
  const { [WAS_DEFAULT]: was, [IS_DEFAULT]: is = 'false', ...others } = metadata?.annotations ?? {};
  const own: Record<string, string> =
    was === undefined
      ? { [WAS_DEFAULT]: is, [IS_DEFAULT]: String(metadata?.name === 'mirrored') }
      : { [IS_DEFAULT]: was };
  return { ...storageClass, metadata: { ...metadata, annotations: { ...others, ...own } } };
}
