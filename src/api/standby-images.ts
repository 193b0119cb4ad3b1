import type { Node } from './objects.ts';

/** Annotation of a Node: the images of pods that would move to it. JSON: `name@digest` that runs, by the image's full name. */
export const STANDBY_IMAGES = 'bramble/standby-images';

const BY_DIGEST = /^[^@\s]+@sha256:[0-9a-f]{64}$/;

/** Whether a registry can be asked for exactly this image. */
export function isByDigest(reference: unknown): reference is string {
  return typeof reference === 'string' && BY_DIGEST.test(reference);
}

/** The Node's standby images; none when the annotation cannot be read. */
export function standbyImagesOf(node: Node | undefined): ReadonlyMap<string, string> {
  try {
    const entries = Object.entries(JSON.parse(node?.metadata?.annotations?.[STANDBY_IMAGES] ?? '{}') as object);
    return new Map(entries.filter((entry): entry is [string, string] => isByDigest(entry[1])));
  } catch {
    return new Map();
  }
}
