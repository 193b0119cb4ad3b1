import { createHash } from 'node:crypto';
import { type CustomResourceDefinition, isConditionTrue } from '../../api/custom/definition.ts';
import { qualifiedResource } from '../../api/kinds/kind.ts';
import { byVersionPreference } from '../../api/kinds/version-order.ts';
import type { Observer } from '../registry/registry-access.ts';
import type { Catalogue, ServedKind, VersionWebhook } from '../registry/served-kind.ts';
import { customKind } from './custom-kind.ts';
import type { DefinitionState } from './custom-strategy.ts';

/** One definition whose kinds are in the catalogue. */
interface Entry {
  /** Stands for all that its kinds are made from: while it stays, they stay. */
  readonly fingerprint: string;
  readonly kinds: readonly ServedKind[];
  readonly state: DefinitionState;
}

/** Keeps the catalogue to the CustomResourceDefinitions: each API server follows them by itself. */
export class CustomKinds implements Observer<CustomResourceDefinition> {
  readonly #catalogue: Catalogue;
  readonly #read: (name: string) => CustomResourceDefinition | undefined;
  readonly #webhookOf: (definition: CustomResourceDefinition) => VersionWebhook | undefined;
  readonly #entries = new Map<string, Entry>();

  constructor(
    catalogue: Catalogue,
    parts: {
      /** Gives a definition as it stands in the watch cache. */
      readonly read: (name: string) => CustomResourceDefinition | undefined;
      readonly webhookOf: (definition: CustomResourceDefinition) => VersionWebhook | undefined;
    },
  ) {
    this.#catalogue = catalogue;
    this.#read = parts.read;
    this.#webhookOf = parts.webhookOf;
  }

  onReplace(definitions: Iterable<CustomResourceDefinition>): void {
    const gone = new Set(this.#entries.keys());
    for (const definition of definitions) {
      gone.delete(nameOf(definition));
      this.onUpsert(definition);
    }
    for (const name of gone) this.#remove(name);
  }

  onUpsert(definition: CustomResourceDefinition): void {
    const name = nameOf(definition);
    const entry = this.#entries.get(name);
    const isTerminating = isConditionTrue(definition, 'Terminating');
    if (!isConditionTrue(definition, 'Established')) return this.#remove(name);
    const fingerprint = fingerprintOf(definition);
    if (entry?.fingerprint === fingerprint) {
      entry.state.isTerminating = isTerminating;
      return;
    }
    const state = { isTerminating };
    const webhook = this.#webhookOf(definition);
    // Bound: an arrow function would share this call's variables with those below, and so keep the whole definition.
    const source = { read: this.#read.bind(undefined, name), state, webhook, fingerprint };
    const kinds = definition.spec.versions
      .filter(({ served }) => served)
      .sort((a, b) => byVersionPreference(a.name, b.name))
      .map((version) => customKind(definition, version, source))
      .filter((kind) => this.#isFree(kind, entry));
    this.#entries.set(name, { fingerprint, kinds, state });
    for (const { group, version, plural } of entry?.kinds ?? [])
      if (!kinds.some((kind) => kind.version === version)) this.#catalogue.remove(group, version, plural);
    for (const kind of kinds) this.#catalogue.set(kind);
  }

  onDelete(definition: CustomResourceDefinition): void {
    this.#remove(nameOf(definition));
  }

  /** Built-in kinds stay as they are, whatever a definition says. */
  #isFree(kind: ServedKind, entry: Entry | undefined): boolean {
    const there = this.#catalogue.byResource(qualifiedResource(kind));
    return there === undefined || entry?.kinds.includes(there) === true;
  }

  #remove(name: string): void {
    const entry = this.#entries.get(name);
    this.#entries.delete(name);
    for (const { group, version, plural } of entry?.kinds ?? []) this.#catalogue.remove(group, version, plural);
  }
}

function nameOf({ metadata }: CustomResourceDefinition): string {
  return metadata?.name ?? '';
}

function fingerprintOf({ metadata, spec, status }: CustomResourceDefinition): string {
  const text = JSON.stringify([metadata?.uid, spec, status?.acceptedNames]);
  return createHash('sha256').update(text).digest('base64');
}
