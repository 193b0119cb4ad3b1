import type { Node } from './objects.ts';

/** Annotation of a Node: the images of pods that would move to it. JSON: `name@digest` that runs, by the image's full name. */
export const STANDBY_IMAGES = 'bramble/standby-images';

/** Annotation of a Node: the boards that may fetch the private images of its pods. JSON: their names, by `name@digest`. */
export const STANDBY_BOARDS = 'bramble/standby-boards';

const BY_DIGEST = /^[^@\s]+@sha256:[0-9a-f]{64}$/;

/** Whether a registry can be asked for exactly this image. */
export function isByDigest(reference: unknown): reference is string {
  return typeof reference === 'string' && BY_DIGEST.test(reference);
}

/** The Node's standby images; none when the annotation cannot be read. */
export function standbyImagesOf(node: Node | undefined): ReadonlyMap<string, string> {
  return new Map(entriesOf(node, STANDBY_IMAGES).filter((entry): entry is [string, string] => isByDigest(entry[1])));
}

/** The standby boards of the Node's private images; none when the annotation cannot be read. */
export function standbyBoardsOf(node: Node | undefined): ReadonlyMap<string, readonly unknown[]> {
  return new Map(
    entriesOf(node, STANDBY_BOARDS).filter((entry): entry is [string, unknown[]] => Array.isArray(entry[1])),
  );
}

function entriesOf(node: Node | undefined, annotation: string): [string, unknown][] {
  try {
    return Object.entries(JSON.parse(node?.metadata?.annotations?.[annotation] ?? '{}') as object);
  } catch {
    return [];
  }
}
