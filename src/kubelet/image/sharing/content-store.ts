import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Images } from '../../../host/cri/cri.ts';
import { exec } from '../../../host/exec.ts';

/** A manifest, configuration or layer that is on this board. */
export interface Blob {
  readonly digest: string;
  readonly path: string;
  readonly bytes: number;
  readonly mediaType: string;
  readonly isLayer: boolean;
}

interface Manifest {
  readonly mediaType?: unknown;
  readonly manifests?: unknown;
  readonly config?: unknown;
  readonly layers?: unknown;
}

const DIGEST = /^sha256:[0-9a-f]{64}$/;
/** The limit of the OCI distribution-spec. */
const MANIFEST_BYTES_MAX = 4 << 20;
/** An index, an index within it, a manifest. */
const DEPTH_MAX = 3;

/** The folder of containerd's blobs, which lies beside that of its snapshots. */
export async function blobFolder(images: Images, signal: AbortSignal): Promise<string> {
  const [store] = await images.filesystems(signal);
  if (store === undefined) throw new Error('the runtime does not say where its images are');
  return join(dirname(store.mountpoint), 'io.containerd.content.v1.content/blobs');
}

/** The blobs of an image, `name@digest`, that are in the folder. None when its manifest is gone. */
export async function blobsOf(folder: string, reference: string): Promise<readonly Blob[]> {
  const found = new Map<string, Blob>();
  const add = async (digest: string, mediaType: string, isLayer: boolean): Promise<Blob | undefined> => {
    const path = join(folder, digest.replace(':', '/'));
    const bytes =
      DIGEST.test(digest) && !found.has(digest) ? (await stat(path).catch(() => undefined))?.size : undefined;
    return bytes === undefined ? undefined : found.set(digest, { digest, path, bytes, mediaType, isLayer }).get(digest);
  };
  const walk = async (digest: string, depth: number): Promise<void> => {
    const blob = await add(digest, '', false);
    if (blob === undefined || blob.bytes > MANIFEST_BYTES_MAX || depth > DEPTH_MAX) return;
    const manifest = await readFile(blob.path, 'utf8')
      .then((text) => (JSON.parse(text) ?? {}) as Manifest)
      .catch((): Manifest => ({}));
    found.set(digest, { ...blob, mediaType: mediaTypeOf(manifest) });
    for (const child of digestsIn(manifest.manifests)) await walk(child, depth + 1);
    for (const config of digestsIn([manifest.config])) await add(config, 'application/octet-stream', false);
    for (const layer of digestsIn(manifest.layers)) await add(layer, 'application/octet-stream', true);
  };
  await walk(reference.split('@')[1] ?? '', 1);
  return [...found.values()];
}

/** Removes the downloads that containerd would resume: it keeps even one whose digest has proven wrong. */
export async function dropDownloads(folder: string): Promise<void> {
  const ingest = join(folder, '../ingest');
  for (const name of await readdir(ingest).catch(() => []))
    await rm(join(ingest, name), { recursive: true, force: true });
}

/** Removes the packed layers, which only other boards need. The images stay usable. @returns the bytes that this frees */
export async function dropLayers(images: Images, socket: string, signal: AbortSignal): Promise<number> {
  const folder = await blobFolder(images, signal);
  const layers = new Map<string, number>();
  for (const reference of (await images.list(signal)).flatMap(({ repoDigests }) => repoDigests))
    for (const { digest, bytes, isLayer } of await blobsOf(folder, reference)) if (isLayer) layers.set(digest, bytes);
  if (layers.size > 0) await removeBlobs([...layers.keys()], socket, signal);
  return layers.values().reduce((sum, bytes) => sum + bytes, 0);
}

/** Takes blobs out of containerd's records; it removes their files soon after. */
export async function removeBlobs(digests: readonly string[], socket: string, signal: AbortSignal): Promise<void> {
  await exec(['ctr', '-a', socket, '-n', 'k8s.io', 'content', 'rm', ...digests], { signal });
}

function mediaTypeOf({ mediaType, manifests }: Manifest): string {
  if (typeof mediaType === 'string' && /^[\w.+/-]{1,127}$/.test(mediaType)) return mediaType;
  return `application/vnd.oci.image.${manifests === undefined ? 'manifest' : 'index'}.v1+json`;
}

function digestsIn(descriptors: unknown): string[] {
  const all: readonly ({ readonly digest?: unknown } | null | undefined)[] = Array.isArray(descriptors)
    ? descriptors
    : [];
  return all.map((one) => one?.digest).filter((digest) => typeof digest === 'string');
}
