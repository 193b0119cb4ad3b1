import type { UnknownObject } from '../../api/objects.ts';
import { LONG_TEXT_LENGTH, LongText } from './long-text.ts';
import { parseStored, wireText } from './object-text.ts';

/** What selectors look at. */
export interface Attributes {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** Selectable fields by path; a field that is absent here is the empty string. */
  readonly fields: ReadonlyMap<string, string>;
}

/** Gives the attributes of a stored object as one kind sees it. */
export interface AttributesSource {
  attributesOf(object: CachedObject): Attributes;
}

/** One state of one object, as compact text: it is parsed when a selector or a table needs it, and not kept parsed. */
export class CachedObject {
  readonly key: string;
  readonly revision: number;
  readonly #text: string | LongText;
  #attributes: Attributes | undefined;
  #attributesSource: AttributesSource | undefined;
  /** Texts of the same state in other versions, where a webhook makes them. */
  #forms: WeakMap<AttributesSource, string> | undefined;

  constructor(key: string, text: string | LongText, revision: number) {
    this.key = key;
    this.#text = typeof text === 'string' && text.length >= LONG_TEXT_LENGTH ? new LongText(text) : text;
    this.revision = revision;
  }

  get text(): string {
    return typeof this.#text === 'string' ? this.#text : this.#text.read();
  }

  get textLength(): number {
    return this.#text.length;
  }

  /** The text if it is a long one, whose memory can be given back. */
  get longText(): LongText | undefined {
    return typeof this.#text === 'string' ? undefined : this.#text;
  }

  /** The JSON for the wire, resourceVersion included. */
  wire(): string {
    return wireText(this.text, this.revision);
  }

  /** A new object on each call. */
  parse(): UnknownObject {
    return parseStored(this.text, this.revision);
  }

  /** Worked out once and remembered: the labels and fields are small, the object is not. */
  attributes(source: AttributesSource): Attributes {
    if (this.#attributes === undefined || this.#attributesSource !== source) {
      this.#attributes = source.attributesOf(this);
      this.#attributesSource = source;
    }
    return this.#attributes;
  }

  /** The same state under another revision: what a DELETED event carries. */
  at(revision: number): CachedObject {
    const object = new CachedObject(this.key, this.#text, revision);
    object.#forms = this.#forms;
    return object;
  }

  /** The text that setForm() was given. */
  formOf(source: AttributesSource): string | undefined {
    return this.#forms?.get(source);
  }

  setForm(source: AttributesSource, text: string): void {
    this.#forms ??= new WeakMap();
    this.#forms.set(source, text);
  }
}
