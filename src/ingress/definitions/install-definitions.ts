import type { CustomResourceDefinition } from '../../api/custom/definition.ts';
import { ignoring } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { customResourceDefinitions } from '../../client/resources.ts';
import { backoffMs } from '../../process/backoff.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { GATEWAY_RESOURCES } from '../gateway/gateway-objects.ts';

/** Raise it with each change of the definitions, so that clusters get the new ones. */
const REVISION = 1;
/** On a definition that Bramble wrote: `REVISION/GENERATION`. A later generation is somebody else's work. */
const WRITTEN = 'bramble/definition';

const QUIET_FAILURES = 5;

/** A server-side apply conflicts with whoever owns a field, so Bramble owns nothing but its mark. */
const MARK_ALONE = {
  manager: 'bramble-definitions',
  operation: 'Update',
  apiVersion: 'apiextensions.k8s.io/v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:metadata': { 'f:annotations': { [`f:${WRITTEN}`]: {} } } },
};

/** Installs the definitions once for each start of the board's server, and then rests until aborted. */
export async function runInstaller(
  { client, clock, log }: { client: ApiClient; clock: Clock; log: Log },
  signal: AbortSignal,
): Promise<void> {
  for (let failures = 1; !signal.aborted; failures += 1) {
    try {
      await installDefinitions(client, signal);
      await untilAborted(signal);
    } catch (error) {
      // The first tries may come before the API server has written its roles.
      if (failures > QUIET_FAILURES) log.warn("Gateway API's definitions are not installed yet", { error });
      await pause(clock, backoffMs(failures, 500, 300_000), signal);
    }
  }
}

/**
 * Installs Gateway API's definitions, and upgrades those of an older Bramble. Does nothing once somebody else has installed or
 * changed one of them: a mixture of releases is worse than a missing kind.
 *
 * @throws StatusError when a write fails, as when another board is faster; a second call then finds less to do
 */
export async function installDefinitions(client: ApiClient, signal: AbortSignal): Promise<void> {
  const found = new Map<string, CustomResourceDefinition | undefined>();
  for (const { plural, group } of Object.values(GATEWAY_RESOURCES)) {
    const name = `${plural}.${group}`;
    const one =
      (await client.get(customResourceDefinitions, '', name, { signal }).catch(ignoring('NotFound'))) ?? undefined;
    if (one !== undefined && revisionOf(one) === undefined) return;
    if (one === undefined || (revisionOf(one) ?? 0) < REVISION || ownsSpec(one)) found.set(name, one);
  }
  if (found.size === 0) return;
  const { gatewayDefinitions } = await import('./gateway-definitions.ts');
  for (const wanted of gatewayDefinitions()) {
    const name = wanted.metadata?.name ?? '';
    if (!found.has(name)) continue;
    const { metadata } = await write(client, wanted, found.get(name), signal);
    const body = { metadata: { uid: metadata?.uid, managedFields: [MARK_ALONE] } };
    await client.patch(customResourceDefinitions, { namespace: '', name }, { type: 'merge', body }, { signal });
  }
}

async function write(
  client: ApiClient,
  wanted: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
  signal: AbortSignal,
): Promise<CustomResourceDefinition> {
  const marked = (generation = 1): CustomResourceDefinition => {
    const annotations = {
      ...old?.metadata?.annotations,
      ...wanted.metadata?.annotations,
      [WRITTEN]: `${REVISION}/${generation}`,
    };
    return { ...wanted, metadata: { ...wanted.metadata, ...old?.metadata, annotations } };
  };
  if (old === undefined) return client.create(customResourceDefinitions, marked(), { signal });
  if ((revisionOf(old) ?? 0) >= REVISION) return old;
  // The generation rises only if this definition differs between the two revisions.
  const tried = await client.update(customResourceDefinitions, marked(), { signal, dryRun: true });
  return client.update(customResourceDefinitions, marked(tried.metadata?.generation), { signal });
}

/** Undefined for a definition that is not Bramble's, or no longer. */
function revisionOf({ metadata }: CustomResourceDefinition): number | undefined {
  const [revision, generation] = (metadata?.annotations?.[WRITTEN] ?? '').split('/').map(Number);
  return generation === metadata?.generation && metadata?.deletionTimestamp === undefined ? revision : undefined;
}

/** True after a crash between the two writes of one definition. */
function ownsSpec({ metadata }: CustomResourceDefinition): boolean {
  return (metadata?.managedFields ?? []).some(
    ({ manager, fieldsV1 }) => manager?.startsWith('bramble') === true && 'f:spec' in (fieldsV1 ?? {}),
  );
}
