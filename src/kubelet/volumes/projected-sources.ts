import type { Pod, Volume, VolumeProjection } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { Payload, VolumeFile } from './atomic-writer.ts';
import { configMapPayload, secretPayload } from './payload.ts';
import type { PodCertificates } from './pod-certificates.ts';
import type { ServiceAccountTokens } from './service-account-tokens.ts';
import type { TrustBundles } from './trust-bundles.ts';
import type { DownwardItem, VolumeHost } from './volume-plugin.ts';

const DEFAULT_MODE = 0o644;

/** The places that a volume's content comes from. */
export interface Sources {
  readonly host: VolumeHost;
  readonly tokens: ServiceAccountTokens;
  readonly bundles: TrustBundles;
  readonly certificates: PodCertificates;
}

/** What a pod's configMap, secret, downwardAPI or projected volume must hold now. */
export async function payloadOf(sources: Sources, pod: Pod, volume: Volume, signal: AbortSignal): Promise<Payload> {
  const { configMap, secret, downwardAPI, projected } = volume;
  const context = { ...sources, pod, signal };
  if (configMap !== undefined) return fromConfigMap(context, configMap, configMap.defaultMode ?? DEFAULT_MODE);
  if (secret !== undefined) {
    const { secretName, items, optional } = secret;
    const source = {
      name: secretName ?? '',
      ...(items === undefined ? {} : { items }),
      ...(optional === undefined ? {} : { optional }),
    };
    return fromSecret(context, source, secret.defaultMode ?? DEFAULT_MODE);
  }
  if (downwardAPI !== undefined)
    return fromDownward(context, downwardAPI.items ?? [], downwardAPI.defaultMode ?? DEFAULT_MODE);
  const files = new Map<string, VolumeFile>();
  const mode = projected?.defaultMode ?? DEFAULT_MODE;
  for (const [i, source] of (projected?.sources ?? []).entries())
    for (const [path, file] of await fromProjection(context, source, mode, `${volume.name}/${i}`))
      files.set(path, file);
  return files;
}

interface Context extends Sources {
  readonly pod: Pod;
  readonly signal: AbortSignal;
}

async function fromProjection(
  context: Context,
  source: VolumeProjection,
  defaultMode: number,
  place: string,
): Promise<Payload> {
  if (source.configMap !== undefined) return fromConfigMap(context, source.configMap, defaultMode);
  if (source.secret !== undefined) return fromSecret(context, source.secret, defaultMode);
  if (source.downwardAPI !== undefined) return fromDownward(context, source.downwardAPI.items ?? [], defaultMode);
  if (source.serviceAccountToken !== undefined) return fromToken(context, source.serviceAccountToken, defaultMode);
  const { pod, bundles, certificates, signal } = context;
  const file = (text: string): VolumeFile => credentialFile(pod, text, defaultMode);
  const { clusterTrustBundle: bundle, podCertificate: certificate } = source;
  if (bundle !== undefined)
    return new Map([[bundle.path, file(await bundles.get(pod.metadata?.uid ?? '', bundle, signal))]]);
  if (certificate === undefined) return new Map();
  const { keyPem, chainPem } = await certificates.get(pod, place, certificate, signal);
  const texts = [
    [certificate.credentialBundlePath, keyPem + chainPem],
    [certificate.keyPath, keyPem],
    [certificate.certificateChainPath, chainPem],
  ] as const;
  return new Map(texts.flatMap(([path, text]) => (path ? [[path, file(text)]] : [])));
}

interface Named {
  readonly name?: string;
  readonly items?: readonly { readonly key: string; readonly path: string; readonly mode?: number }[];
  readonly optional?: boolean;
}

async function fromConfigMap({ host, pod, signal }: Context, source: Named, defaultMode: number): Promise<Payload> {
  const { name = '' } = source;
  const map = await orAbsent(host.getConfigMap(pod, name, signal), source);
  return configMapPayload(map, { ...source, defaultMode });
}

async function fromSecret({ host, pod, signal }: Context, source: Named, defaultMode: number): Promise<Payload> {
  const { name = '' } = source;
  const secret = await orAbsent(host.getSecret(pod, name, signal), source);
  return secretPayload(secret, { ...source, defaultMode });
}

async function orAbsent<T>(found: Promise<T>, { optional }: Named): Promise<T | undefined> {
  try {
    return await found;
  } catch (error) {
    if (optional === true && isReason(error, 'NotFound')) return undefined;
    throw error;
  }
}

type DownwardFile = DownwardItem & { readonly path: string; readonly mode?: number };

function fromDownward({ host, pod }: Context, items: readonly DownwardFile[], defaultMode: number): Payload {
  return new Map(
    items.map((item): [string, VolumeFile] => [
      item.path,
      { content: Buffer.from(host.downwardValue(pod, item), 'utf8'), mode: item.mode ?? defaultMode },
    ]),
  );
}

async function fromToken(
  { tokens, pod, signal }: Context,
  source: { readonly path: string; readonly audience?: string; readonly expirationSeconds?: number },
  defaultMode: number,
): Promise<Payload> {
  const token = await tokens.get(pod, source, signal);
  return new Map([[source.path, credentialFile(pod, token, defaultMode)]]);
}

/**
 * A token, key or certificate belongs to the user whom all containers run as, else to root, and the fsGroup may read it
 * (KEP-1205; upstream's projected volume).
 */
function credentialFile(pod: Pod, text: string, defaultMode: number): VolumeFile {
  const uid = commonUser(pod);
  const isRestricted = uid !== undefined || pod.spec?.securityContext?.fsGroup !== undefined;
  const mode = isRestricted ? 0o600 : defaultMode;
  return { content: Buffer.from(text, 'utf8'), mode, ...(uid === undefined ? {} : { uid }) };
}

function commonUser(pod: Pod): number | undefined {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
  const users = new Set(
    containers.map((one) => one.securityContext?.runAsUser ?? pod.spec?.securityContext?.runAsUser),
  );
  const [only] = users;
  return users.size === 1 ? only : undefined;
}
