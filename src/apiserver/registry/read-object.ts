import { notFound } from '../../api/status.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { freshCache } from './list-objects.ts';
import type { RegistryCore } from './core.ts';
import type { KindView } from './kind-view.ts';

/**
 * One object. Without a resourceVersion it is the latest one, from the store; with one, the cache's, at least that new.
 * @throws StatusError NotFound, Timeout (a revision from the future)
 */
export async function readObject(
  core: RegistryCore,
  view: KindView,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  resourceVersion: number | undefined,
  signal: AbortSignal,
): Promise<CachedObject> {
  const key = view.key(namespace, name);
  if (resourceVersion !== undefined) {
    const cache = await freshCache(core, view, resourceVersion, signal);
    const object = cache?.get(key);
    if (object !== undefined) {
      await view.load([object], signal);
      return object;
    }
    if (cache !== null) throw notFound(view.resource, name);
  }
  const { item } = await core.storage.get(key, signal);
  if (item === null) throw notFound(view.resource, name);
  // The cache's object may have its answer encoded already.
  const known = core.caches.at(view.prefix, key, item.revision);
  if (known === undefined) return view.loaded(item, signal);
  await view.load([known], signal);
  return known;
}
