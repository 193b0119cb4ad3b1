import type { UnknownObject } from '../../api/objects.ts';
import { packageOf } from '../../api/kinds/definition-name.ts';
import { watchFrame } from '../../api/protobuf/envelope.ts';
import { StatusError } from '../../api/status.ts';
import { type AnswerBody, CHUNK_BYTES, type Piece } from '../answer-body.ts';
import type { KindView } from '../registry/kind-view.ts';
import type { ObjectList } from '../registry/list-objects.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { itemPieces, itemText } from '../storage/object-text.ts';
import { bodyOf, inEncoding } from './in-encoding.ts';
import { cachedInProtobuf, inProtobuf, listInProtobuf, messageOf, metadataMessage } from './in-protobuf.ts';
import { prettyJson } from './pretty-json.ts';
import type { ResponseFormat } from './response-format.ts';
import { yamlList } from './yaml-pieces.ts';
import { parseJson } from '../../api/exact-json.ts';

interface EncoderOptions {
  readonly view: KindView;
  readonly format: ResponseFormat;
  /** `None`, `Metadata` or `Object`: what a Table carries beside the cells. */
  readonly includeObject: string;
  readonly nowMs: () => number;
}

/** Writes objects, lists and watch events in the form that a client asked for. */
export class ObjectEncoder {
  readonly #options: EncoderOptions;
  /** Names this form: events may share bytes among watchers with equal keys. Null: they may not (ages in a Table). */
  readonly key: string | null;

  constructor(options: EncoderOptions) {
    const { format, includeObject, view } = options;
    if (format.as === 'Table' && !['', 'None', 'Metadata', 'Object'].includes(includeObject))
      throw new StatusError(
        'BadRequest',
        `Unable to convert to Table as requested: includeObject: Invalid value: ${JSON.stringify(includeObject)}: must be 'Metadata', 'Object', 'None', or empty`,
      );
    this.#options = options;
    this.key = format.as === 'Table' ? null : `${view.apiVersion}/${format.as}/${format.version}/${format.encoding}`;
  }

  /** An object that is not in the cache's form: the result of a write. @throws StatusError NotAcceptable */
  object(object: UnknownObject): AnswerBody {
    const { format } = this.#options;
    const isWhole = format.encoding === 'protobuf' && format.as === 'object';
    return isWhole ? inProtobuf(object) : inEncoding(this.#json(object), format);
  }

  cached(object: CachedObject): AnswerBody {
    const { format, view } = this.#options;
    return format.encoding === 'protobuf' && format.as === 'object'
      ? cachedInProtobuf(object, view)
      : inEncoding(this.#cachedJson(object), format);
  }

  /** A long list is made item by item while it is sent. @throws StatusError NotAcceptable */
  list({ items, revision, continueToken, remainingItemCount }: ObjectList): AnswerBody {
    const { format, view } = this.#options;
    if (format.as === 'PartialObjectMetadata') throw this.#notAcceptable('a list', 'List');
    const metadata = {
      resourceVersion: String(revision),
      ...(continueToken === '' ? {} : { continue: continueToken }),
      ...(remainingItemCount === undefined ? {} : { remainingItemCount }),
    };
    const weight = items.reduce((sum, { textLength }) => sum + textLength, 0);
    const own = { kind: `${view.kind.kind}List`, apiVersion: view.apiVersion, metadata };
    const partial = { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${format.version}`, metadata };
    if (format.encoding === 'protobuf') {
      const pieces =
        format.as === 'object'
          ? listInProtobuf(own, items, (item) => messageOf(item, view))
          : listInProtobuf(partial, items, (item) => metadataMessage(view.read(item)));
      return bodyOf(pieces, weight);
    }
    const head = format.as === 'object' ? own : format.as === 'Table' ? this.#tableHead(metadata, true) : partial;
    const field = format.as === 'Table' ? 'rows' : 'items';
    if (format.encoding === 'yaml') {
      const values = items.values().map((item): unknown => parseJson(this.#item(item).join('')));
      return bodyOf(yamlList(head, field, values), weight);
    }
    const pieces = this.#jsonList(head, field, items);
    return bodyOf(format.isPretty ? prettyJson(pieces) : pieces, weight);
  }

  *#jsonList(head: object, field: string, items: readonly CachedObject[]): Generator<string, void> {
    const isShortened = this.#options.format.as !== 'object';
    yield `${JSON.stringify(head).slice(0, -1)},"${field}":[`;
    let work = 0;
    for (const [i, item] of items.entries()) {
      if (i > 0) yield ',';
      yield* this.#item(item);
      work += isShortened ? item.textLength : 0;
      if (work < CHUNK_BYTES) continue;
      work = 0;
      yield ''; // a short row may come from a long object
    }
    yield ']}';
  }

  /** Items of a built-in kind's list leave out what the list says; clients of custom kinds find it in each (as upstream). */
  #item(object: CachedObject): readonly string[] {
    const { format, view } = this.#options;
    if (format.as === 'Table') return [JSON.stringify(this.#row(view.read(object)))];
    if (format.as !== 'object') return [JSON.stringify(this.#partial(view.read(object)))];
    const hasKind = view.kind.isCustom === true;
    return view.isStoredForm
      ? itemPieces(object.text, object.revision, hasKind)
      : [itemText(view.read(object), hasKind)];
  }

  /** One event of a watch, framed. Only the first event of a Table names the columns. */
  event(type: string, object: CachedObject, isFirst: boolean): Piece {
    const { format, view } = this.#options;
    if (format.encoding === 'protobuf')
      return watchFrame(
        type,
        format.as === 'object' ? cachedInProtobuf(object, view) : inProtobuf(this.#partial(view.read(object))),
      );
    if (format.as !== 'Table') return eventLine(type, this.#cachedJson(object));
    return eventLine(type, JSON.stringify(this.#table(view.read(object), isFirst)));
  }

  /** A failure inside a watch that has begun: an ERROR event with the Status. */
  error(status: StatusError): Piece {
    return this.#eventOf('ERROR', { ...status.toJSON() });
  }

  bookmark(revision: number, annotations?: Readonly<Record<string, string>>): Piece {
    const { format, view } = this.#options;
    const metadata = {
      resourceVersion: String(revision),
      creationTimestamp: null,
      ...(annotations === undefined ? {} : { annotations }),
    };
    const object = { kind: view.kind.kind, apiVersion: view.apiVersion, metadata };
    const apiVersion = `meta.k8s.io/${format.version}`;
    if (format.as === 'object') return this.#eventOf('BOOKMARK', object);
    if (format.as !== 'Table')
      return this.#eventOf('BOOKMARK', { kind: 'PartialObjectMetadata', apiVersion, metadata });
    const rows = [{ cells: [], object }];
    return this.#eventOf('BOOKMARK', { kind: 'Table', apiVersion, metadata, columnDefinitions: [], rows });
  }

  #eventOf(type: string, object: Readonly<Record<string, unknown>>): Piece {
    if (this.#options.format.encoding === 'protobuf') return watchFrame(type, inProtobuf(object));
    return eventLine(type, JSON.stringify(object));
  }

  #json(object: UnknownObject): string {
    const { as } = this.#options.format;
    if (as === 'PartialObjectMetadataList') throw this.#notAcceptable('not a list', '');
    return JSON.stringify(
      as === 'object' ? object : as === 'Table' ? this.#table(object, true) : this.#partial(object),
    );
  }

  #cachedJson(object: CachedObject): string {
    const { format, view } = this.#options;
    return format.as === 'object' && view.isStoredForm ? object.wire() : this.#json(view.read(object));
  }

  #notAcceptable(what: string, suffix: string): StatusError {
    const { format, view } = this.#options;
    const type = `*${packageOf(view.kind.group)}.${view.kind.kind}${suffix}`;
    return new StatusError(
      'NotAcceptable',
      `you requested ${format.as}, but the requested object is ${what} (${type})`,
    );
  }

  #partial({ metadata }: UnknownObject): Record<string, unknown> {
    return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${this.#options.format.version}`, metadata };
  }

  #table(object: UnknownObject, hasColumns: boolean): object {
    const metadata = { resourceVersion: object.metadata?.resourceVersion ?? '' };
    return { ...this.#tableHead(metadata, hasColumns), rows: [this.#row(object)] };
  }

  #tableHead(metadata: object, hasColumns: boolean): object {
    const { format, view } = this.#options;
    const columnDefinitions = hasColumns
      ? view.kind.columns.map(({ name, type, format: form = '', description, priority }) => ({
          name,
          type,
          format: form,
          description,
          priority,
        }))
      : null;
    return { kind: 'Table', apiVersion: `meta.k8s.io/${format.version}`, metadata, columnDefinitions };
  }

  #row(object: UnknownObject): object {
    const { view, nowMs, includeObject } = this.#options;
    const now = nowMs();
    return {
      cells: view.kind.columns.map(({ cell }) => cell(object, now)),
      ...(includeObject === 'None' ? {} : { object: includeObject === 'Object' ? object : this.#partial(object) }),
    };
  }
}

function eventLine(type: string, object: string): string {
  return `{"type":"${type}","object":${object}}\n`;
}
