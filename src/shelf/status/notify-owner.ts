import type { ApiClient } from '../../client/api-client.ts';
import { findObject } from '../../client/find-object.ts';
import { configMaps } from '../../client/resources.ts';
import { planNotice, type ProblemSet, problemSet } from './notice-plan.ts';
import { readShelf } from './read-shelf.ts';
import { shelfStatus } from './shelf-status.ts';
import { postNotice, type Webhook } from './webhook.ts';

/** The problems that the owner was told of. They are kept in the cluster, so that another control board does not tell them again. */
const TOLD = { namespace: 'kube-system', name: 'bramble-notified' } as const;

/** The problems that `bramble status` would name now. */
export async function lookForProblems(client: ApiClient): Promise<ProblemSet> {
  return problemSet(shelfStatus(await readShelf(client)).problems);
}

/** Posts what has changed by two looks in a row. @throws Error when the webhook fails; the next call tries again */
export async function notifyOwner(
  client: ApiClient,
  webhook: Webhook,
  { before, now }: { readonly before: ProblemSet; readonly now: ProblemSet },
): Promise<void> {
  const stored = await findObject(client, configMaps, TOLD);
  const plan = planNotice(JSON.parse(stored?.data?.['problems'] ?? '{}') as ProblemSet, before, now);
  if (plan === undefined) return;
  // Written first: a store that takes no writes must not lead to the same message at each look.
  const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: TOLD } as const;
  const metadata = { ...stored?.metadata, annotations: { 'bramble/tried': new Date().toISOString() } };
  const held = await (stored === undefined
    ? client.create(configMaps, empty)
    : client.update(configMaps, { ...stored, metadata }));
  await postNotice(webhook, plan.notice);
  await client.update(configMaps, { ...held, data: { problems: JSON.stringify(plan.told) } });
}
