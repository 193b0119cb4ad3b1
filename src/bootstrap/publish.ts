import { randomBytes } from 'node:crypto';
import { addressAt } from '../api/address.ts';
import { INGRESS_CONTROLLER } from '../api/load-balancer.ts';
import { attachmentKind } from '../api/network-attachment.ts';
import type { ConfigMap, IngressClass, KubeObject, Secret } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { COPIES_SECRET } from '../api/volume-copies.ts';
import type { ApiClient, Resource } from '../client/api-client.ts';
import { configMaps, customResourceDefinitions, ingressClasses, secrets } from '../client/resources.ts';
import { writeFileAtomic } from '../host/file.ts';
import type { Log } from '../process/log.ts';
import { type ControlKeys, isFounding, readFirstTokens, writeFirstTokens } from './authorities.ts';
import type { BoardConfig } from './board-config.ts';
import type { BoardFiles } from './board-files.ts';
import { firstServiceAddress } from './board-certificates.ts';
import { publishDnsService } from './dns-service.ts';
import { createToken, type JoinToken } from './token.ts';

/** Where a new control board finds what all control boards share. */
export const CONTROL_KEYS = { namespace: 'kube-system', name: 'bramble-control-keys' } as const;
const IS_DEFAULT_CLASS = 'ingressclass.kubernetes.io/is-default-class';
/** The group of tokens with which a board may become a control board. */
export const CONTROL_GROUP = 'system:bootstrappers:bramble:control';
/** The group of tokens with which a board may become a worker. */
export const WORKER_GROUP = 'system:bootstrappers:bramble:worker';

/**
 * Puts into the cluster what boards need to join it and pods to find their way: the control boards' shared keys, the
 * first tokens, cluster-info, the DNS Service. Creates what is missing and leaves what is there as it is, so that what
 * an administrator changed or took away stays so.
 */
export async function publishCluster(
  client: ApiClient,
  board: { readonly files: BoardFiles; readonly config: BoardConfig; readonly keys: ControlKeys; readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  const { files, config, keys, log } = board;
  const ensure = async <T extends KubeObject>(resource: Resource<T>, object: T): Promise<void> => {
    try {
      await client.create(resource, object, { signal });
      log.info('published', { kind: resource.kind, name: object.metadata?.name });
    } catch (error) {
      if (!isReason(error, 'AlreadyExists')) throw error;
    }
  };
  await ensure<Secret>(secrets, controlKeysSecret(keys));
  await ensure<ConfigMap>(configMaps, clusterInfo(config, keys.cluster.certPem));
  await ensure<ConfigMap>(configMaps, authenticationConfig(keys));
  await publishDnsService(client, dnsServiceAddress(config.serviceCidr), config.dnsServer, signal);
  if (config.homeLinkNamespaces.length > 0) await ensure(customResourceDefinitions, attachmentKind());
  await ensure<IngressClass>(ingressClasses, await ownIngressClass(client, signal));
  await ensure<Secret>(secrets, copiesSecret());
  await publishFirstTokens(files, (secret) => ensure<Secret>(secrets, secret));
}

/** Ingresses that name no class are served by the cluster itself, unless another class is the default already, such as Traefik's. */
async function ownIngressClass(client: ApiClient, signal: AbortSignal): Promise<IngressClass> {
  const { items } = await client.list(ingressClasses, { signal });
  const isTaken = items.some(({ metadata }) => metadata?.annotations?.[IS_DEFAULT_CLASS] === 'true');
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'bramble', annotations: isTaken ? {} : { [IS_DEFAULT_CLASS]: 'true' } },
    spec: { controller: INGRESS_CONTROLLER },
  };
}

/**
 * Once only: a token that an administrator has deleted must not come back at the founder's next start.
 */
async function publishFirstTokens(files: BoardFiles, ensure: (secret: Secret) => Promise<void>): Promise<void> {
  const tokens = await readFirstTokens(files);
  if (tokens === undefined || !(await isFounding(files))) return;
  await ensure(tokenSecret(tokens.control, CONTROL_GROUP, FOR_CONTROL));
  await ensure(tokenSecret(tokens.worker, WORKER_GROUP, FOR_WORKERS));
  await writeFileAtomic(files.tokensPublished, '');
}

/**
 * Sees that this control board has tokens without an end to give that the cluster takes, whichever board founded it: of
 * those that it has, what was deleted meanwhile is made anew.
 */
export async function ensureTokens(
  client: ApiClient,
  files: BoardFiles,
  caHash: string,
  signal: AbortSignal,
): Promise<void> {
  const known = await readFirstTokens(files);
  const ensure = async (token: JoinToken | undefined, group: string, description: string): Promise<JoinToken> => {
    if (token !== undefined && (await isTaken(client, token, signal))) return token;
    const fresh = createToken(caHash);
    await client.create(secrets, tokenSecret(fresh, group, description), { signal });
    return fresh;
  };
  const control = await ensure(known?.control, CONTROL_GROUP, FOR_CONTROL);
  const worker = await ensure(known?.worker, WORKER_GROUP, FOR_WORKERS);
  if (control === known?.control && worker === known.worker) return;
  await writeFileAtomic(files.tokensPublished, '');
  await writeFirstTokens(files, { control, worker });
}

const FOR_CONTROL = 'Lets control boards join.';
const FOR_WORKERS = 'Lets workers join.';

async function isTaken(client: ApiClient, { id }: JoinToken, signal: AbortSignal): Promise<boolean> {
  try {
    await client.get(secrets, 'kube-system', tokenSecretName(id), { signal });
    return true;
  } catch (error) {
    if (isReason(error, 'NotFound')) return false;
    throw error;
  }
}

function tokenSecretName(id: string): string {
  return `bootstrap-token-${id}`;
}

/**
 * Not encrypted once more with the token, as others do: the token lies next to it in the same store, and who reads the
 * store holds the cluster either way. What guards it is RBAC: only CONTROL_GROUP and administrators may read it.
 */
export function controlKeysSecret(keys: ControlKeys): Secret {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: CONTROL_KEYS,
    type: 'Opaque',
    data: { keys: Buffer.from(JSON.stringify(keys)).toString('base64') },
  };
}

/** Reads the Secret back. @throws Error when it is not whole */
export function controlKeysOf(secret: Secret): ControlKeys {
  const keys = JSON.parse(Buffer.from(secret.data?.['keys'] ?? '', 'base64').toString('utf8')) as Partial<ControlKeys>;
  const { cluster, store, frontProxy, serviceAccountKey } = keys;
  if (cluster === undefined || store === undefined || frontProxy === undefined || serviceAccountKey === undefined)
    throw new Error(`Secret ${CONTROL_KEYS.namespace}/${CONTROL_KEYS.name} is not whole`);
  return { ...keys, cluster, store, frontProxy, serviceAccountKey };
}

/** Copies of volumes are kept by other boards until the owner names a better place. Without the password they are lost. */
function copiesSecret(): Secret {
  const text = { repository: 'boards', password: randomBytes(24).toString('base64url') };
  const data = Object.fromEntries(
    Object.entries(text).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
  return { apiVersion: 'v1', kind: 'Secret', metadata: COPIES_SECRET, type: 'Opaque', data };
}

/** A bootstrap token as the authenticator wants it (KEP-130; bootstrap token Secrets). */
export function tokenSecret(token: JoinToken, group: string, description: string, expiration?: string): Secret {
  const text: Record<string, string> = {
    'token-id': token.id,
    'token-secret': token.secret,
    'usage-bootstrap-authentication': 'true',
    'auth-extra-groups': group,
    description,
    ...(expiration === undefined ? {} : { expiration }),
  };
  const data = Object.fromEntries(
    Object.entries(text).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'kube-system', name: tokenSecretName(token.id) },
    type: 'bootstrap.kubernetes.io/token',
    data,
  };
}

/** kubeadm's discovery document: the address and authority of the API, for tools that look for it there. */
function clusterInfo(config: BoardConfig, caPem: string): ConfigMap {
  const server = `https://${config.apiAddress ?? firstServiceAddress(config.serviceCidr)}:6443`;
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: '', cluster: { server, 'certificate-authority-data': Buffer.from(caPem).toString('base64') } }],
  };
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kube-public', name: 'cluster-info' },
    data: { kubeconfig: `${JSON.stringify(kubeconfig)}\n` },
  };
}

/** What extension API servers read to trust the front proxy and clients. */
export function authenticationConfig(keys: ControlKeys): ConfigMap {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kube-system', name: 'extension-apiserver-authentication' },
    data: {
      'client-ca-file': keys.cluster.certPem,
      'requestheader-client-ca-file': keys.frontProxy.certPem,
      'requestheader-allowed-names': '["front-proxy-client"]',
      'requestheader-username-headers': '["X-Remote-User"]',
      'requestheader-group-headers': '["X-Remote-Group"]',
      'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
    },
  };
}

/** Tenth address of the service range, as everywhere in the field. */
export function dnsServiceAddress(serviceCidr: string): string {
  return addressAt(serviceCidr, 10);
}
