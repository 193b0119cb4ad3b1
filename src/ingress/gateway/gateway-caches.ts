import { rfc3339 } from '../../api/time.ts';
import { createInformer } from '../../client/informer.ts';
import { namespaces } from '../../client/resources.ts';
import { Doorbell } from '../../process/doorbell.ts';
import { runTogether } from '../../process/run-together.ts';
import { unlessAborted } from '../../process/until-aborted.ts';
import { OptionalKind, type OptionalKindOptions } from '../caches/optional-kind.ts';
import { GATEWAY_CONTROLLER, GATEWAY_RESOURCES, type GatewayClass, type GatewayObjects } from './gateway-objects.ts';
import { classStatus } from './class-status.ts';
import { StatusWriter } from './status-writer.ts';

const LOOK_MS = 3_600_000;
const RETRY_MS = 5000;

/** The objects of Gateway API. Only GatewayClasses are watched until one of them names this controller. */
export class GatewayCaches {
  readonly #options: OptionalKindOptions;
  readonly #classChanged = new Doorbell();
  readonly #classes: OptionalKind<GatewayClass>;
  readonly #rest: ReturnType<typeof restOf>;

  constructor(options: OptionalKindOptions) {
    const onChange = (): void => {
      this.#classChanged.ring();
      options.onChange();
    };
    this.#options = options;
    this.#classes = new OptionalKind(GATEWAY_RESOURCES.classes, { ...options, onChange });
    this.#rest = restOf(options);
  }

  /** Whether `objects()` is whole. */
  get isKnown(): boolean {
    const { spaces, ...kinds } = this.#rest;
    const isRestKnown = spaces.version > 0 && Object.values(kinds).every(({ isKnown }) => isKnown);
    return this.#classes.isKnown && (this.#ownClasses().length === 0 || isRestKnown);
  }

  objects(): GatewayObjects {
    const { gateways, listenerSets, grants, policies, spaces, ...routes } = this.#rest;
    const classes = new Set(
      this.#ownClasses()
        .filter(({ spec }) => spec.parametersRef === undefined)
        .map(({ metadata }) => metadata?.name),
    );
    return {
      gateways: gateways.list().filter(({ spec }) => classes.has(spec.gatewayClassName)),
      listenerSets: listenerSets.list(),
      routes: Object.values(routes).flatMap((kind) => kind.list()),
      policies: policies.list(),
      grants: grants.list(),
      labelsOf: (namespace) => spaces.lister.get('', namespace)?.metadata?.labels,
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    const wanted = Promise.withResolvers<void>();
    const rest = async (stop: AbortSignal): Promise<void> => {
      await unlessAborted(wanted.promise, stop);
      const { spaces } = this.#rest;
      spaces.onChange(this.#options.onChange);
      void spaces.synced(stop).then(this.#options.onChange, () => undefined);
      await runTogether(Object.values(this.#rest), stop);
    };
    await runTogether(
      [this.#classes, { run: rest }, { run: async (stop) => this.#acceptClasses(wanted.resolve, stop) }],
      signal,
    );
  }

  #ownClasses(): readonly GatewayClass[] {
    return this.#classes.list().filter(({ spec }) => spec.controllerName === GATEWAY_CONTROLLER);
  }

  async #acceptClasses(onOwn: () => void, signal: AbortSignal): Promise<void> {
    const { client, clock, log } = this.#options;
    const writer = new StatusWriter(client);
    while (!signal.aborted) {
      let ms = LOOK_MS;
      for (const one of this.#ownClasses()) {
        onOwn();
        await writer
          .write(GATEWAY_RESOURCES.classes, one, classStatus(one, rfc3339(clock.nowMs())), signal)
          .catch((error: unknown) => {
            if (!signal.aborted) log.warn('a GatewayClass is not accepted yet', { error });
            ms = RETRY_MS;
          });
      }
      await this.#classChanged.wait({ ms, settleMs: 0, clock }, signal);
    }
  }
}

function restOf(options: OptionalKindOptions) {
  const { client, clock, log } = options;
  return {
    gateways: new OptionalKind(GATEWAY_RESOURCES.gateways, options),
    httpRoutes: new OptionalKind(GATEWAY_RESOURCES.httpRoutes, options),
    grpcRoutes: new OptionalKind(GATEWAY_RESOURCES.grpcRoutes, options),
    tlsRoutes: new OptionalKind(GATEWAY_RESOURCES.tlsRoutes, options),
    tcpRoutes: new OptionalKind(GATEWAY_RESOURCES.tcpRoutes, options),
    udpRoutes: new OptionalKind(GATEWAY_RESOURCES.udpRoutes, options),
    listenerSets: new OptionalKind(GATEWAY_RESOURCES.listenerSets, options),
    policies: new OptionalKind(GATEWAY_RESOURCES.policies, options),
    grants: new OptionalKind(GATEWAY_RESOURCES.grants, options),
    spaces: createInformer(client, namespaces, { clock, log }),
  };
}
