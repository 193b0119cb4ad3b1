import { type CustomResourceDefinition, defaultDefinition } from '../../api/custom/definition.ts';
import { unlessAborted } from '../../process/until-aborted.ts';
import { freshCache } from '../registry/list-objects.ts';
import type { Registry } from '../registry/registry.ts';
import { WebhookClient } from '../webhook/webhook-client.ts';
import { CustomKinds } from './custom-kinds.ts';
import { versionWebhook } from './version-webhook.ts';

export const DEFINITIONS = 'customresourcedefinitions.apiextensions.k8s.io';

/** Serves the kinds that users bring: follows their definitions by a watch, as each API server does by itself. */
export class Definitions {
  readonly #registry: Registry;
  readonly #begun = Promise.withResolvers<void>();

  constructor(registry: Registry) {
    this.#registry = registry;
  }

  /** Follows the definitions until `signal` is aborted; resolves when the kinds of all that are there are served. */
  async follow(signal: AbortSignal): Promise<void> {
    const client = new WebhookClient();
    signal.addEventListener('abort', () => client.close(), { once: true });
    const kinds = new CustomKinds(this.#registry.kinds, {
      read: (name) => this.#read(name),
      webhookOf: (definition) => versionWebhook(definition, { client, registry: this.#registry }),
    });
    await this.#registry.observe<CustomResourceDefinition>(DEFINITIONS, kinds, signal);
    this.#begun.resolve();
  }

  /**
   * Resolves when every definition is known that was established before the call, on whatever server: a client that
   * has waited for a kind may ask any of them for it.
   */
  async current(signal: AbortSignal): Promise<void> {
    const kind = this.#registry.kinds.byResource(DEFINITIONS);
    if (kind === undefined) return;
    await unlessAborted(this.#begun.promise, signal);
    await freshCache(this.#registry, this.#registry.view(kind), undefined, signal);
  }

  #read(name: string): CustomResourceDefinition | undefined {
    const kind = this.#registry.kinds.byResource(DEFINITIONS);
    if (kind === undefined) return undefined;
    const view = this.#registry.view(kind);
    const stored = this.#registry.caches.of(view.prefix).get(view.key('', name))?.parse();
    if (stored === undefined) return undefined;
    const definition = stored as unknown as CustomResourceDefinition;
    defaultDefinition(definition);
    return definition;
  }
}
