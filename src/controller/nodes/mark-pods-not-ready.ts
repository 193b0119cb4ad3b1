import type { Pod } from '../../api/objects.ts';
import { isPodReady } from '../../api/pod-facts.ts';
import { ignoring } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { pods } from '../../client/resources.ts';
import { inLanes } from '../../process/in-lanes.ts';
import type { ControllerContext } from '../controller.ts';

/** Requests under way together: the store writes them as one, and a board of a hundred pods is out of Services soon. */
const AT_ONCE = 8;

/** Takes a Node's pods out of Services, as nobody can say any more that they serve. */
export async function markPodsNotReady(
  context: ControllerContext,
  all: readonly Pod[],
  signal: AbortSignal,
): Promise<void> {
  await inLanes(AT_ONCE, all.filter(isPodReady), async (pod) => markNotReady(context, pod, signal));
}

async function markNotReady({ client, clock }: ControllerContext, pod: Pod, signal: AbortSignal): Promise<void> {
  const { namespace = '', name = '', uid } = pod.metadata ?? {};
  const lastTransitionTime = rfc3339(clock.nowMs());
  const conditions = [{ type: 'Ready', status: 'False', reason: 'NodeNotReady', lastTransitionTime }];
  const body = { metadata: { uid }, status: { conditions } };
  await client
    .patch(pods, { namespace, name }, { type: 'strategic', body }, { subresource: 'status', signal })
    .catch(ignoring('NotFound', 'Conflict'));
}
