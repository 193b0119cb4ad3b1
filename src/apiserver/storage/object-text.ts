import type { UnknownObject } from '../../api/objects.ts';
import { parseJson } from '../../api/exact-json.ts';

/**
 * Objects as texts. The stored text is JSON that begins `{"kind":…,"apiVersion":…,"metadata":{`, without
 * metadata.resourceVersion, as kube-apiserver stores it; the revision is put in on the way out, so that most reads and
 * watch events never parse anything.
 */

const METADATA = '"metadata":{';

/** The text to store. */
export function storedText(object: UnknownObject): string {
  const { kind, apiVersion, metadata = {}, ...rest } = object;
  const { resourceVersion: _dropped, selfLink: _old, managedFields, ...kept } = metadata;
  // Always at one place, so that an object whose owners were worked out anew is the same text.
  return JSON.stringify({ kind, apiVersion, metadata: { ...kept, managedFields }, ...rest });
}

/** The text for the wire: the stored one with its resourceVersion. */
export function wireText(text: string, revision: number): string {
  const at = text.startsWith('{"kind":"') || text.startsWith('{"apiVersion":"') ? text.indexOf(METADATA) : -1;
  const start = at + METADATA.length;
  // Where metadata is not among the first fields its name could be a part of some value: take no chance.
  if (at < 0 || at > 400 || text[start] === '}') return JSON.stringify(parseStored(text, revision));
  return `${text.slice(0, start)}"resourceVersion":"${revision}",${text.slice(start)}`;
}

/**
 * The same as an item of a list, in pieces that copy nothing of `text`.
 * @param hasKind false where the list's kind says what its items are: they lack kind and apiVersion then, as upstream's do
 */
export function itemPieces(text: string, revision: number, hasKind: boolean): readonly string[] {
  HEAD.lastIndex = 0;
  if (HEAD.test(text)) {
    const head = hasKind ? text.slice(0, HEAD.lastIndex) : `{${METADATA}`;
    return [`${head}"resourceVersion":"${revision}",`, text.slice(HEAD.lastIndex)];
  }
  return [itemText(parseStored(text, revision), hasKind)];
}

/** An object as an item of a list. */
export function itemText(object: UnknownObject, hasKind: boolean): string {
  return JSON.stringify(hasKind ? object : { ...object, kind: undefined, apiVersion: undefined });
}

const HEAD = /\{"(?:kind|apiVersion)":"[^"]*","(?:kind|apiVersion)":"[^"]*","metadata":\{(?!\})/y;

/** The object of a stored text, a new one on each call, with its resourceVersion. */
export function parseStored(text: string, revision: number): UnknownObject {
  const object = parseJson(text) as UnknownObject;
  object.metadata ??= {};
  object.metadata.resourceVersion = String(revision);
  return object;
}
