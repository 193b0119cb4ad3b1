import type { Kind } from '../../api/kinds/kind.ts';
import type { UnknownObject } from '../../api/objects.ts';
import type { UserInfo } from '../authentication/authenticator.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import type { Catalogue, ServedKind } from '../registry/served-kind.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

/** What is about to happen to an object (admission.k8s.io/v1 AdmissionRequest). */
export interface AdmissionAttributes {
  readonly operation: Operation;
  readonly kind: ServedKind;
  /** All that are served: the request may be seen as one for another version. */
  readonly kinds: Catalogue;
  /** The empty string for the object itself. */
  readonly subresource: string;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  /** Empty on a create with generateName until the name is made. */
  readonly name: string;
  /** Null on DELETE. A mutating plugin alters it in place. On CONNECT the options (PodExecOptions, ...). */
  readonly object: UnknownObject | null;
  /** Null on CREATE and CONNECT. Not to be altered. */
  readonly oldObject: UnknownObject | null;
  /** CreateOptions, UpdateOptions, PatchOptions or DeleteOptions. */
  readonly options: UnknownObject;
  readonly isDryRun: boolean;
  readonly user: UserInfo;
  /** Adds a Warning header to the answer. */
  readonly warn: (text: string) => void;
  /** Adds to what the audit log says of the request. */
  readonly annotate: (key: string, value: string) => void;
  readonly registry: RegistryAccess;
}

/** One pass of mutating plugins. What users bring may change an object so that all have to look at it again, once. */
export interface MutationRound {
  readonly isRepeated: boolean;
  /** Asks for another round; in the second it does nothing. */
  repeat(): void;
  /** What a plugin remembers from the first round for the second, by the plugin. */
  readonly memory: Map<object, unknown>;
}

/**
 * A step of admission. Has `mutate`, `validate` or both. A refusal is a throw, usually of `forbidden(...)`.
 * Mutation runs after defaulting and before validation; defaults are applied again after it. `validate` sees the object
 * as it will be stored, after the strategy's own validation.
 */
export interface AdmissionPlugin {
  readonly name: string;
  /** Whether this plugin wants to see such a request; asked before anything is read. */
  handles(operation: Operation, kind: Kind, subresource: string): boolean;
  mutate?(attributes: AdmissionAttributes, signal: AbortSignal, round: MutationRound): Promise<void>;
  validate?(attributes: AdmissionAttributes, signal: AbortSignal): Promise<void>;
}

/** The plugins in upstream's order; one that throws ends the request. */
export class AdmissionChain {
  readonly #mutating: readonly AdmissionPlugin[];
  readonly #validating: readonly AdmissionPlugin[];

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.#mutating = plugins.filter((plugin) => plugin.mutate !== undefined);
    this.#validating = plugins.filter((plugin) => plugin.validate !== undefined);
  }

  async mutate(attributes: AdmissionAttributes, signal: AbortSignal): Promise<void> {
    const plugins = interested(this.#mutating, attributes);
    let isRepeated = false;
    const memory = new Map<object, unknown>();
    const repeat = (): void => {
      isRepeated = true;
    };
    for (const plugin of plugins) await plugin.mutate?.(attributes, signal, { isRepeated: false, repeat, memory });
    if (!isRepeated) return;
    for (const plugin of plugins) await plugin.mutate?.(attributes, signal, { isRepeated: true, repeat, memory });
  }

  async validate(attributes: AdmissionAttributes, signal: AbortSignal): Promise<void> {
    for (const plugin of interested(this.#validating, attributes)) await plugin.validate?.(attributes, signal);
  }
}

function interested(plugins: readonly AdmissionPlugin[], attributes: AdmissionAttributes): readonly AdmissionPlugin[] {
  const { operation, kind, subresource } = attributes;
  return plugins.filter((plugin) => plugin.handles(operation, kind, subresource));
}
