import { NETWORK_SETTINGS } from '../api/load-balancer.ts';
import type { ConfigMap, EndpointSlice, Ingress, IngressClass, Secret, Service } from '../api/objects.ts';
import type { ApiClient } from '../client/api-client.ts';
import { type EventRecorder, referenceTo } from '../client/event-recorder.ts';
import { createInformer, type Informer } from '../client/informer.ts';
import { LastingEvents } from '../client/lasting-events.ts';
import {
  configMaps,
  endpointSlices,
  ingressClasses,
  ingresses,
  nodes,
  secrets,
  services,
} from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';
import { Doorbell } from '../process/doorbell.ts';
import { publishSlice } from '../client/publish-slice.ts';
import { readAcmeSettings } from './acme/acme-settings.ts';
import { CertificateKeeper } from './acme/certificate-keeper.ts';
import { wantedCertificates } from './acme/certificate-plan.ts';
import { bundleOf } from './certificate-bundle.ts';
import { createHaproxy, type IngressEngine } from './engine.ts';
import { engineFiles } from './haproxy-config.ts';
import { HomeAuthority } from './home-authority.ts';
import { engineSlice, publishNames, publishService, publishStatus } from './publish-ingress.ts';
import { INGRESS_SERVICE } from '../api/load-balancer.ts';
import { isOurIngress, planRoutes, type Problem, type RoutePlan } from './route-plan.ts';

export interface IngressOptions {
  /** A control board's, which may read the Secrets with certificates. */
  readonly client: ApiClient;
  readonly nodeName: string;
  /** Unique per process start. */
  readonly identity: string;
  /** This board's address, at which the engine listens. */
  readonly address: string;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
  readonly engine?: IngressEngine;
}

/** A burst of changes is worked on once. */
const SETTLE_MS = 200;
const RETRY_MS = 5000;
/** The Service of the engines has an address sooner, unless something is missing. */
const ADDRESS_MS = 20_000;
/** Certificates of the home's authority come to their end, and Events of what lasts. */
const AGAIN_MS = 10 * 60_000;
const SETTINGS = { namespace: NETWORK_SETTINGS.namespace, fieldSelector: `metadata.name=${NETWORK_SETTINGS.name}` };
const HEADLESS = 'service.kubernetes.io/headless';
const SERVICE_NAME = 'kubernetes.io/service-name';

/** Serves the Ingresses of this engine's classes on this board until aborted. Without one it costs two small caches. */
export async function runIngress(options: IngressOptions, signal: AbortSignal): Promise<void> {
  await new IngressServer(options).run(signal);
}

interface Caches {
  readonly ingresses: Informer<Ingress>;
  readonly classes: Informer<IngressClass>;
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
  readonly secrets: Informer<Secret>;
  readonly settings: Informer<ConfigMap>;
}

class IngressServer {
  readonly #options: IngressOptions;
  readonly #engine: IngressEngine;
  readonly #authority: HomeAuthority;
  readonly #keeper: CertificateKeeper;
  readonly #told: LastingEvents;
  readonly #caches: Caches;
  readonly #changed = new Doorbell();
  #served = '';

  constructor(options: IngressOptions) {
    const { client, identity, clock, log, recorder, engine = createHaproxy() } = options;
    this.#options = options;
    this.#engine = engine;
    this.#authority = new HomeAuthority(client, clock);
    this.#keeper = new CertificateKeeper({ client, identity, clock, log, onProblems: () => this.#changed.ring() });
    this.#told = new LastingEvents(recorder, clock);
    this.#caches = {
      ingresses: createInformer(client, ingresses, { clock, log }),
      classes: createInformer(client, ingressClasses, { clock, log }),
      services: createInformer(client, services, { clock, log }),
      slices: createInformer(client, endpointSlices, { clock, log, labelSelector: HEADLESS }),
      secrets: createInformer(client, secrets, { clock, log, fieldSelector: 'type=kubernetes.io/tls' }),
      settings: createInformer(client, configMaps, { ...SETTINGS, clock, log }),
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { ingresses, classes } = this.#caches;
    for (const informer of Object.values(this.#caches)) informer.onChange(() => this.#changed.ring());
    await runTogether([ingresses, classes, this.#options.recorder, { run: this.#whenWanted.bind(this) }], signal);
  }

  #own(): readonly Ingress[] {
    const classes = this.#caches.classes.lister.list();
    return this.#caches.ingresses.lister.list().filter((ingress) => isOurIngress(ingress, classes));
  }

  async #whenWanted(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#own().length === 0) await this.#pause(AGAIN_MS, signal);
    if (signal.aborted) return;
    const { services, slices, secrets, settings } = this.#caches;
    const parts = [services, slices, secrets, settings, this.#keeper, { run: this.#serve.bind(this) }];
    await runTogether(parts, signal);
  }

  async #serve(signal: AbortSignal): Promise<void> {
    await Promise.all(Object.values(this.#caches).map(async (informer) => informer.synced(signal)));
    while (!signal.aborted) {
      const restMs = await this.#sync(signal).catch((error: unknown) => {
        if (!signal.aborted) this.#options.log.error('Ingresses are not served as they should be', { error });
        return RETRY_MS;
      });
      await this.#pause(restMs, signal);
    }
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    await this.#changed.wait({ ms, settleMs: SETTLE_MS, clock: this.#options.clock }, signal);
  }

  /** Gives after how long to look again, changed or not. */
  async #sync(signal: AbortSignal): Promise<number> {
    const { client, address, log } = this.#options;
    const own = this.#own();
    const { services, slices } = this.#caches;
    const plan = planRoutes(own, {
      service: (namespace, name) => services.lister.get(namespace, name),
      slices: (namespace, name) =>
        slices.lister.list(namespace).filter(({ metadata }) => metadata?.labels?.[SERVICE_NAME] === name),
    });
    const { certificates, problems } = await this.#certificates(plan, signal);
    const service = this.#caches.services.lister.get(INGRESS_SERVICE.namespace, INGRESS_SERVICE.name);
    const hasAddress = (service?.status?.loadBalancer?.ingress ?? []).length > 0;
    this.#tell([...plan.problems, ...problems, ...(hasAddress ? [] : this.#unreached(own, service))]);
    const thumbprint = await this.#lookAfter(plan, signal);
    const files = engineFiles(plan, { address, folder: this.#engine.folder, certificates, thumbprint });
    const text = JSON.stringify([...files]);
    if (text !== this.#served) {
      await this.#engine.apply(files, signal);
      this.#served = text;
      log.info('serving Ingresses', { ingresses: own.length, routes: plan.routes.length });
    }
    await this.#publish(signal);
    await publishNames(client, service, [...new Set(plan.routes.map(({ host }) => host))], signal);
    for (const ingress of own) await publishStatus(client, ingress, service, signal);
    return hasAddress ? AGAIN_MS : ADDRESS_MS;
  }

  #unreached(own: readonly Ingress[], service: Service | undefined): Problem[] {
    const createdMs = Date.parse(service?.metadata?.creationTimestamp ?? '');
    if (!(this.#options.clock.nowMs() - createdMs > ADDRESS_MS)) return [];
    const message = `No address yet: "kubectl -n ${INGRESS_SERVICE.namespace} describe service ${INGRESS_SERVICE.name}" says why`;
    return own.map((ingress) => ({ ingress, reason: 'NoAddress', message }));
  }

  /** Has certificates of public authorities kept, if the home wants them. Gives what their challenges' pages say. */
  async #lookAfter(plan: RoutePlan, signal: AbortSignal): Promise<string | undefined> {
    const settings = readAcmeSettings(this.#caches.settings.lister.list()[0]?.data);
    const wanted = settings === undefined ? [] : wantedCertificates(plan);
    this.#keeper.want(wanted, settings);
    return wanted.length === 0 ? undefined : this.#keeper.thumbprint(signal);
  }

  async #certificates(
    plan: RoutePlan,
    signal: AbortSignal,
  ): Promise<{ certificates: { host: string; pem: string }[]; problems: Problem[] }> {
    const found = new Map<string, string>();
    const problems: Problem[] = [];
    for (const { secret, host, ingress } of plan.certificates) {
      const [namespace = '', name = ''] = secret.split('/');
      const pem = secret === '' ? undefined : bundleOf(this.#caches.secrets.lister.get(namespace, name));
      if (pem === undefined && secret !== '') {
        const why = this.#keeper.problemOf(secret) ?? 'it has none with its key';
        const message = `No certificate from the Secret "${name}": ${why}. The home's own authority signs meanwhile`;
        problems.push({ ingress, reason: 'CertificateNotFound', message });
      }
      if (!found.has(host) || pem !== undefined)
        found.set(host, pem ?? (await this.#authority.certificateOf(host, signal)));
    }
    const certificates = Array.from(found, ([host, pem]) => ({ host, pem }));
    // For clients that name no host that has one.
    const spare = { host: '', pem: await this.#authority.certificateOf('ingress.local', signal) };
    return { certificates: [spare, ...certificates], problems };
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const { client, nodeName, address } = this.#options;
    await publishService(client, signal);
    const node = await client.get(nodes, '', nodeName, { signal, resourceVersion: '0' });
    const wanted = engineSlice(node, address);
    const { namespace = '', name = '' } = wanted.metadata ?? {};
    const found = await client.get(endpointSlices, namespace, name, { signal }).catch(() => undefined);
    await publishSlice(client, wanted, found, signal);
  }

  #tell(problems: readonly Problem[]): void {
    const facts = problems.map(({ ingress, reason, message }) => ({
      about: referenceTo(ingress, 'networking.k8s.io/v1', 'Ingress'),
      type: 'Warning' as const,
      reason,
      message,
    }));
    this.#told.say('', facts);
  }
}
