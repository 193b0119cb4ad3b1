import type { Pod } from '../../api/objects.ts';
import { isPodReady } from '../../api/pod-facts.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { pods } from '../../client/resources.ts';

const READY_MS = 300_000;

/** Creates pods of one namespace at once; gives the seconds until all are Ready. @throws Error after five minutes */
export async function secondsToReady(client: ApiClient, wanted: readonly Pod[], signal: AbortSignal): Promise<number> {
  const namespace = wanted[0]?.metadata?.namespace ?? '';
  const waiting = new Set(wanted.map(({ metadata }) => metadata?.name));
  const { resourceVersion = '' } = (await client.list(pods, { namespace, limit: 1, signal })).metadata;
  const startMs = performance.now();
  await Promise.all(wanted.map(async (pod) => client.create(pods, pod, { signal })));
  const late = AbortSignal.timeout(READY_MS);
  try {
    const options = { namespace, resourceVersion, signal: AbortSignal.any([signal, late]) };
    for await (const event of client.watch(pods, options)) {
      if (event.type === 'MODIFIED' && isPodReady(event.object)) waiting.delete(event.object.metadata?.name);
      if (waiting.size === 0) return (performance.now() - startMs) / 1000;
    }
  } catch (error) {
    if (!late.aborted) throw error;
  }
  signal.throwIfAborted();
  throw new Error(`${waiting.size} of ${wanted.length} pods have not become Ready: \`bramble status\` may say why`);
}
