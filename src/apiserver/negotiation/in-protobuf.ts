import { definitionOf } from '../../api/kinds/definition-name.ts';
import { splitApiVersion } from '../../api/kinds/kind-table.ts';
import { encodeEnvelope, ENVELOPE_TAIL, envelopeHead, itemHead, type ObjectType } from '../../api/protobuf/envelope.ts';
import { builtInEncoder } from '../../api/schema/load.ts';
import { StatusError } from '../../api/status.ts';
import { CHUNK_BYTES, type Piece } from '../answer-body.ts';
import type { KindView } from '../registry/kind-view.ts';
import type { CachedObject } from '../storage/cached-object.ts';

type Fields = Readonly<Record<string, unknown>>;

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
/** Bytes of messages in each of the cache's two generations: some 1,500 pods. */
const GENERATION_BYTES = 4 * 1024 * 1024;
/** Memory of a cache entry beside its bytes. */
const ENTRY_BYTES = 200;
/** A longer message is not kept: it would push hundreds of others out. */
const KEPT_BYTES_MAX = 256 * 1024;

interface Kept {
  readonly view: KindView;
  readonly bytes: Buffer;
}

/** Messages of the object versions that were asked for last. An entry goes with its object, or two generations later. */
let young = new WeakMap<CachedObject, Kept>();
let old = new WeakMap<CachedObject, Kept>();
let youngBytes = 0;

/** An object with its envelope. @throws StatusError NotAcceptable when its kind has no such form */
export function inProtobuf(object: Fields): Buffer {
  const [apiVersion, kind] = [String(object['apiVersion']), String(object['kind'])];
  const [group, version] = splitApiVersion(apiVersion);
  if (group === 'meta.k8s.io' && kind === 'PartialObjectMetadata')
    return encodeEnvelope({ apiVersion, kind, raw: metadataMessage(object) });
  const definition = kind === 'Status' ? `${META}.Status` : definitionOf({ group, version, kind });
  if (!builtInEncoder().hasForm(definition))
    throw new StatusError('NotAcceptable', `object ${apiVersion}, Kind=${kind} has no protobuf form`);
  return encodeEnvelope({ apiVersion, kind, raw: builtInEncoder().encode(definition, object) });
}

/** A stored object with its envelope. Each version is encoded once for all gets, lists and watches that follow soon. */
export function cachedInProtobuf(object: CachedObject, view: KindView): Buffer {
  return encodeEnvelope({ apiVersion: view.apiVersion, kind: view.kind.kind, raw: messageOf(object, view) });
}

/** The message of a PartialObjectMetadata, which is that of a ConfigMap without data. */
export function metadataMessage({ metadata }: Fields): Buffer {
  return builtInEncoder().encode('io.k8s.api.core.v1.ConfigMap', { metadata });
}

/**
 * A list in pieces. Its length stands in front of it, so the items are gone through twice; those of a list that is longer
 * than the cache are encoded twice, and never all held.
 */
export function* listInProtobuf(
  { metadata, ...type }: ObjectType & { readonly metadata: Fields },
  items: readonly CachedObject[],
  encode: (item: CachedObject) => Buffer,
): Generator<Piece, void> {
  // All lists have the same first field, their metadata.
  const begin = builtInEncoder().encode(`${META}.Status`, { metadata });
  let length = begin.length;
  let work = 0;
  for (const item of items) {
    const message = encode(item);
    length += itemHead(message.length).length + message.length;
    work += item.textLength;
    if (work < CHUNK_BYTES) continue;
    work = 0;
    yield '';
  }
  yield* [envelopeHead(type, length), begin];
  for (const item of items) {
    const message = encode(item);
    yield* [itemHead(message.length), message];
  }
  yield ENVELOPE_TAIL;
}

export function messageOf(object: CachedObject, view: KindView): Buffer {
  const recent = young.get(object);
  if (recent?.view === view) return recent.bytes;
  const earlier = old.get(object);
  if (earlier?.view === view) return keep(object, earlier);
  const bytes = builtInEncoder().encode(view.kind.definition, view.read(object));
  return bytes.length > KEPT_BYTES_MAX ? bytes : keep(object, { view, bytes: ownBytes(bytes) });
}

function keep(object: CachedObject, kept: Kept): Buffer {
  youngBytes += kept.bytes.length + ENTRY_BYTES;
  if (youngBytes > GENERATION_BYTES) [old, young, youngBytes] = [young, new WeakMap(), 0];
  young.set(object, kept);
  return kept.bytes;
}

/** A copy in memory of its own: a slice of Node's pool would keep all of the pool for as long as it is kept. */
export function ownBytes(piece: Piece): Buffer {
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(piece));
  if (typeof piece === 'string') bytes.write(piece);
  else piece.copy(bytes);
  return bytes;
}
