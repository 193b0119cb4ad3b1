import type { Kind } from '../../api/kinds/kind.ts';
import type { Definition, Definitions } from '../../api/schema/definition.ts';
import type { OpenApiPart } from '../aggregation/open-api-part.ts';
import type { Piece } from '../answer-body.ts';
import type { ServedKind } from '../registry/served-kind.ts';
import { definitionsV2, HEAD_V2, pathsV2 } from './document-v2.ts';
import { encodeGnostic } from './gnostic.ts';

type Kinds = readonly (Kind & Pick<ServedKind, 'openApi'>)[];

/**
 * The OpenAPI 2 document as JSON, made kind by kind: with a few hundred custom kinds it has tens of megabytes.
 * @param parts of other servers; where we have a path or a definition of the same name, ours stays
 */
export function* jsonV2(kinds: Kinds, builtIn: Definitions, parts: readonly OpenApiPart[]): Generator<Piece, void> {
  yield `${JSON.stringify(HEAD_V2).slice(0, -1)},"paths":{`;
  yield* members([kinds.values().map(pathsV2), parts.map(({ paths }) => paths)]);
  yield '},"definitions":{';
  yield* members([definitionsOf(kinds, builtIn), parts.map(({ definitions }) => definitions)]);
  yield '}}';
}

/** The same as protobuf. A reader merges the messages that follow each other, so each kind is one. */
export function* protobufV2(kinds: Kinds, builtIn: Definitions): Generator<Piece, void> {
  yield encodeGnostic({ ...HEAD_V2, paths: {}, definitions: {} });
  for (const kind of kinds) yield encodeGnostic({ paths: pathsV2(kind), definitions: {} });
  for (const definitions of definitionsOf(kinds, builtIn)) yield encodeGnostic({ paths: {}, definitions });
}

/** For each kind, the definitions that no kind before it has needed. */
function* definitionsOf(kinds: Kinds, builtIn: Definitions): Generator<Record<string, Definition>, void> {
  const seen = new Set<string>();
  for (const kind of kinds) {
    const own = kind.openApi?.definitions(2);
    const found = definitionsV2(kind, own === undefined ? builtIn : { ...builtIn, ...own }, seen);
    for (const name of Object.keys(found)) seen.add(name);
    yield found;
  }
}

/** The members of one JSON object, from many; of equal names the first counts. */
function* members(groups: readonly Iterable<object>[]): Generator<string, void> {
  const seen = new Set<string>();
  for (const object of groups.values().flatMap((group) => group))
    for (const [name, value] of Object.entries(object)) {
      if (!seen.has(name)) yield `${seen.size === 0 ? '' : ','}${JSON.stringify(name)}:${JSON.stringify(value)}`;
      seen.add(name);
    }
}
