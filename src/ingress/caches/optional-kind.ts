import { isConditionTrue } from '../../api/condition.ts';
import type { CustomResourceDefinition } from '../../api/custom/definition.ts';
import type { KubeObject } from '../../api/objects.ts';
import type { ApiClient, Resource } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { customResourceDefinitions } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import { Doorbell } from '../../process/doorbell.ts';
import type { Log } from '../../process/log.ts';
import { runTogether } from '../../process/run-together.ts';

export interface OptionalKindOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly onChange: () => void;
}

const LOOK_MS = 3_600_000;

/** A cache of a custom kind that the cluster may not have. Until its definition is installed it is empty, and costs one idle watch. */
export class OptionalKind<T extends KubeObject> {
  readonly #resource: Resource<T>;
  readonly #options: OptionalKindOptions;
  readonly #definition: Informer<CustomResourceDefinition>;
  readonly #changed = new Doorbell();
  /** Set while the kind is served. */
  #objects: Informer<T> | undefined;

  constructor(resource: Resource<T>, options: OptionalKindOptions) {
    const { client, clock, log, onChange } = options;
    this.#resource = resource;
    this.#options = options;
    const fieldSelector = `metadata.name=${resource.plural}.${resource.group}`;
    this.#definition = createInformer(client, customResourceDefinitions, {
      clock,
      log,
      fieldSelector,
      transform: withoutSchemas,
    });
    this.#definition.onChange(() => {
      this.#changed.ring();
      onChange();
    });
  }

  /** Whether `list()` is whole: the kind is absent, or its first list is in. */
  get isKnown(): boolean {
    return this.#definition.version > 0 && (!this.#isServed() || (this.#objects?.version ?? 0) > 0);
  }

  list(): readonly T[] {
    return this.#objects?.lister.list() ?? [];
  }

  async run(signal: AbortSignal): Promise<void> {
    await runTogether([this.#definition, { run: this.#follow.bind(this) }], signal);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { client, clock, log, onChange } = this.#options;
    const until = async (isServed: boolean, stop: AbortSignal): Promise<void> => {
      while (!stop.aborted && this.#isServed() !== isServed)
        await this.#changed.wait({ ms: LOOK_MS, settleMs: 0, clock }, stop);
    };
    await this.#definition.synced(signal);
    while (!signal.aborted) {
      onChange();
      await until(true, signal);
      const objects = createInformer(client, this.#resource, { clock, log });
      this.#objects = objects;
      objects.onChange(onChange);
      const untilGone = async (stop: AbortSignal): Promise<void> => {
        await Promise.race([objects.synced(stop).then(onChange, () => undefined), until(false, stop)]);
        await until(false, stop);
      };
      await runTogether([objects, { run: untilGone }], signal);
      this.#objects = undefined;
    }
  }

  #isServed(): boolean {
    const [definition] = this.#definition.lister.list();
    const hasVersion = definition?.spec.versions.some(({ name, served }) => name === this.#resource.version && served);
    return definition !== undefined && hasVersion === true && isConditionTrue(definition, 'Established');
  }
}

/** A definition's schemas take up to a megabyte. */
function withoutSchemas(definition: CustomResourceDefinition): CustomResourceDefinition {
  const { name = '', resourceVersion = '' } = definition.metadata ?? {};
  const versions = definition.spec.versions.map(({ schema: _schema, ...version }) => version);
  return { ...definition, metadata: { name, resourceVersion }, spec: { ...definition.spec, versions } };
}
