import { isControlBoard } from '../api/control-boards.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createInformer } from '../client/informer.ts';
import { nodes } from '../client/resources.ts';
import { createWorkQueue } from '../client/work-queue.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';

/** The label of control boards' Nodes. */
export const CONTROL_ROLE = 'node-role.kubernetes.io/control-plane';

const AGAIN_MS = 2_000;

/**
 * Labels this board's Node as a control board whenever it lacks the label, as it does each time its agent registers it. A kubelet
 * may not give itself a role (NodeRestriction, KEP-279), so the administrator's certificate of the board does.
 */
export async function keepControlLabel(client: ApiClient, name: string, log: Log, signal: AbortSignal): Promise<void> {
  const own = createInformer(client, nodes, { fieldSelector: `metadata.name=${name}`, log });
  const queue = createWorkQueue({ name: 'control-label', log, maxDelayMs: AGAIN_MS });
  const label = async (_key: string, stop: AbortSignal): Promise<void> => {
    const node = own.lister.get('', name);
    if (node === undefined || isControlBoard(node)) return;
    const body = { metadata: { labels: { [CONTROL_ROLE]: '' } } };
    await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal: stop });
  };
  own.onChange(() => queue.add(name));
  await runTogether([own, { run: async (stop) => queue.run(1, label, stop) }], signal);
}
