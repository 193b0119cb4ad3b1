import {
  boolYaml11Tag,
  constructFromEvents,
  defineScalarTag,
  dump,
  DUMP_SCHEMA,
  type Event,
  EVENT_ID,
  floatCoreTag,
  mapTag,
  mergeTag,
  NOT_RESOLVED,
  nullCoreTag,
  parseEvents,
  Schema,
  seqTag,
  strTag,
} from 'js-yaml';
// oxlint-disable-next-line import/no-unassigned-import -- lets JSON.stringify() write the bigints that are read here
import './exact-json.ts';
import { errorText } from './error-text.ts';
import { OBJECT_LIMITS } from './json-limits.ts';
import { checkAliases, YAML_NODES_MAX, type YamlEvent } from './yaml-limits.ts';

/**
 * YAML as Kubernetes reads it (sigs.k8s.io/yaml): 1.1 booleans (`yes`, `off`), `0644` and `0o644` are octal, no base 60,
 * no dates. The one file that knows js-yaml.
 */

/** Integers in the forms that Go's YAML takes. `defaultMode: 0644` is 420. */
const intTag = defineScalarTag<number | bigint>('tag:yaml.org,2002:int', {
  implicit: true,
  resolve: (source) => {
    if (!/^[-+]?(?:0b[01_]+|0x[\da-fA-F_]+|0o?[0-7_]+|0|[1-9][\d_]*)$/.test(source)) return NOT_RESOLVED;
    const digits = source
      .replaceAll('_', '')
      .replace(/^[-+]/, '')
      .replace(/^0(?=[0-7])/, '0o');
    const rough = Number(digits);
    const size = Number.isSafeInteger(rough) || !Number.isFinite(rough) ? rough : BigInt(digits);
    return source.startsWith('-') ? -size : size;
  },
  identify: (value: unknown) => Number.isInteger(value) || typeof value === 'bigint',
  represent: String,
});

const SCHEMA = new Schema([strTag, seqTag, mapTag, nullCoreTag, boolYaml11Tag, intTag, floatCoreTag, mergeTag]);

/** js-yaml writes only integers that are doubles. */
const WRITTEN = new Schema(
  DUMP_SCHEMA.tags.map((tag) => (tag.tagName === intTag.tagName ? { ...tag, identify: intTag.identify } : tag)),
);

/** Deeper collections are written in brackets: indentation would multiply the length of a deep document. */
const BLOCK_DEPTH_MAX = 64;

/** The one document of a text. @throws Error that names line and column, or that says that aliases are overdone */
export function parseYaml(text: string): unknown {
  return theOne(construct(text, eventsOf(text), false));
}

/**
 * The one document of a text in which keys may come twice: the last one counts, and the first such place is named as
 * Go's YAML names it (`line 3: key "a" already set in map`). @throws Error that names line and column
 */
export function parseYamlLenient(text: string): { value: unknown; duplicates: string[] } {
  const events = eventsOf(text);
  try {
    return { value: theOne(construct(text, events, false)), duplicates: [] };
  } catch (error) {
    const line = error instanceof Error ? /^duplicated mapping key \((\d+):/.exec(error.message)?.[1] : undefined;
    if (line === undefined) throw error;
    const key = /^[\s-]*"?([^:"]{0,256})/.exec(text.split('\n', Number(line)).at(-1) ?? '')?.[1] ?? '';
    const duplicates = [`line ${line}: key ${JSON.stringify(key.trim())} already set in map`];
    return { value: theOne(construct(text, events, true)), duplicates };
  }
}

/** Every document of a text, empty ones left out. @throws Error that names line and column */
export function parseYamlDocuments(text: string): unknown[] {
  return construct(text, eventsOf(text, Infinity), false).filter((one) => one !== null && one !== undefined);
}

/** The one document of a text, with every scalar as it was typed: `NO` and `007` stay texts. @throws as parseYaml */
export function parseYamlTexts(text: string): unknown {
  const schema = new Schema([strTag, seqTag, mapTag, mergeTag]);
  const events = eventsOf(text);
  return theOne(withoutText(() => constructFromEvents(events, { source: text, schema })));
}

/** A document that any YAML reader gives back as it was. */
export function formatYaml(value: unknown): string {
  return dump(value, {
    schema: WRITTEN,
    noRefs: true,
    lineWidth: -1,
    quoteStyle: 'double',
    flowLevel: BLOCK_DEPTH_MAX,
  });
}

/** The same value with its keys in order, as Go's YAML has them. */
export function sortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortedKeys);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, inner]) => [key, sortedKeys(inner)]));
}

/** Errors keep what is wrong and where, and lose the text around it: it may be a key, and errors are logged. */
function withoutText<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    // oxlint-disable-next-line preserve-caught-error -- js-yaml's error carries all of the text
    throw new Error(errorText(error).split('\n')[0]);
  }
}

/** @throws Error when the text is no YAML or beyond the limits */
function eventsOf(text: string, nodesMax = YAML_NODES_MAX): Event[] {
  let nodes = 0;
  // js-yaml has no limit for nodes, but it compares the depth with this limit at each node: so we count there.
  const maxDepth = {
    valueOf(): number {
      nodes += 1;
      if (nodes > nodesMax) throw new Error(`the document holds more than ${nodesMax} nodes`);
      return OBJECT_LIMITS.depthMax;
    },
    toString: () => String(OBJECT_LIMITS.depthMax),
  } as unknown as number;
  const events = withoutText(() => parseEvents(text, { maxDepth }));
  if (events.some(({ type }) => type === EVENT_ID.ALIAS)) checkAliases(events.values().map((one) => plain(one, text)));
  return events;
}

function plain(event: Event, text: string): YamlEvent {
  if (event.type === EVENT_ID.POP) return { type: 'close', anchor: '', length: 0 };
  if (event.type === EVENT_ID.DOCUMENT) return { type: 'open', anchor: '', length: 0 };
  const anchor = text.slice(event.anchorStart, event.anchorEnd);
  if (event.type === EVENT_ID.SCALAR) return { type: 'scalar', anchor, length: event.valueEnd - event.valueStart };
  return { type: event.type === EVENT_ID.ALIAS ? 'alias' : 'open', anchor, length: 0 };
}

function construct(source: string, events: Event[], allowsDuplicates: boolean): unknown[] {
  return withoutText(() => constructFromEvents(events, { source, schema: SCHEMA, json: allowsDuplicates }));
}

function theOne(documents: readonly unknown[]): unknown {
  if (documents.length === 0) throw new Error('expected a document, but the input is empty');
  if (documents.length > 1) throw new Error('expected a single document in the stream, but found more');
  return documents[0];
}
