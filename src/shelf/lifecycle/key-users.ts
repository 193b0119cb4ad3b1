import type { Secret } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { type ControlKeys, readControlKeys, writeControlKeys } from '../../bootstrap/authorities.ts';
import type { BoardFiles } from '../../bootstrap/board-files.ts';
import type { Rotation } from '../../bootstrap/key-stages.ts';
import { authenticationConfig, CONTROL_KEYS, controlKeysSecret, ensureTokens } from '../../bootstrap/publish.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ClientConfig } from '../../client/credentials.ts';
import { findObject } from '../../client/find-object.ts';
import { configMaps, secrets } from '../../client/resources.ts';
import { publicKeyHash } from '../../pki/pki.ts';
import { cardKeyFolders } from './mend-kubeconfig.ts';

/** All that holds the cluster's keys, or was made with them, beside the boards. */

const CLUSTER_INFO = { namespace: 'kube-public', name: 'cluster-info' } as const;
const NEVER = new AbortController().signal;

/** Writes the keys for control boards that join, and the authorities for extension API servers and for tools. */
export async function publishKeys(client: ApiClient, keys: ControlKeys): Promise<void> {
  await client.patch(secrets, CONTROL_KEYS, { type: 'merge', body: { data: controlKeysSecret(keys).data } });
  const { metadata: { namespace = '', name = '' } = {}, data } = authenticationConfig(keys);
  await client.patch(configMaps, { namespace, name }, { type: 'merge', body: { data } });
  const kubeconfig = (await findObject(client, configMaps, CLUSTER_INFO))?.data?.['kubeconfig']?.replace(
    /(certificate-authority-data"?: ?"?)[\w+/=]+/,
    `$1${btoa(keys.cluster.certPem)}`,
  );
  if (kubeconfig !== undefined)
    await client.patch(configMaps, CLUSTER_INFO, { type: 'merge', body: { data: { kubeconfig } } });
}

/** Deletes the tokens that boards join with: each names the old authority. */
export async function deleteJoinTokens(client: ApiClient): Promise<void> {
  const { items } = await client.list(secrets, {
    namespace: 'kube-system',
    fieldSelector: 'type=bootstrap.kubernetes.io/token',
  });
  for (const { metadata: { namespace = '', name = '' } = {}, data } of items)
    if (atob(data?.['auth-extra-groups'] ?? '').includes('system:bootstrappers:bramble:'))
      await client.delete(secrets, { namespace, name }).catch(ignoring('NotFound'));
}

/** The Secrets with a service account's token that has no end. */
export async function tokenSecrets(client: ApiClient): Promise<readonly Secret[]> {
  return (await client.list(secrets, { fieldSelector: 'type=kubernetes.io/service-account-token' })).items;
}

/** Empties them; their controller fills them again. */
export async function renewTokenSecrets(client: ApiClient): Promise<void> {
  for (const { metadata: { namespace = '', name = '' } = {} } of await tokenSecrets(client))
    await client
      .patch(secrets, { namespace, name }, { type: 'merge', body: { data: { token: null } } })
      .catch(ignoring('NotFound'));
}

/** This cluster's `bramble-keys` on the owner's machine, from before the rotation or after. */
export async function findCardKeys(config: ClientConfig, { old, next }: Rotation): Promise<BoardFiles | undefined> {
  const hashes = [old, next].map(({ cluster }) => publicKeyHash(cluster.certPem));
  for (const files of cardKeyFolders(config)) {
    const there = await readControlKeys(files);
    if (there !== undefined && hashes.includes(publicKeyHash(there.cluster.certPem))) return files;
  }
  return undefined;
}

/** Puts the keys and new tokens there, for the next cards. */
export async function renewCardKeys(client: ApiClient, files: BoardFiles, keys: ControlKeys): Promise<void> {
  await writeControlKeys(files, keys);
  await ensureTokens(client, files, publicKeyHash(keys.cluster.certPem), NEVER);
}
