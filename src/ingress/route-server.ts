import { CERTIFICATE_NOTES, type CertificateNote, HOME_AUTHORITY } from '../api/home-authority.ts';
import { INGRESS_SERVICE, LOCAL_NAMES } from '../api/load-balancer.ts';
import type { Ingress, Service } from '../api/objects.ts';
import { LastingEvents } from '../client/lasting-events.ts';
import type { Doorbell } from '../process/doorbell.ts';
import { runTogether } from '../process/run-together.ts';
import { clusterSetting } from '../settings/cluster-settings.ts';
import { readAcmeSettings } from './acme/acme-settings.ts';
import { CertificateKeeper } from './acme/certificate-keeper.ts';
import { wantedCertificates } from './acme/certificate-plan.ts';
import { ClusterCaches } from './caches/cluster-caches.ts';
import { bundleOf } from './certificates/certificate-bundle.ts';
import { openHomeAuthority, HomeAuthority } from './certificates/home-authority.ts';
import { offerCertificates, type OfferedCertificates } from './certificates/offer-certificates.ts';
import { Admission } from './haproxy/admission.ts';
import { planLocalNames } from './plan/local-names.ts';
import { ownerOf, type Problem, type RoutePlan } from './plan/route-plan.ts';
import { readSources } from './plan/sources.ts';
import {
  addressesOf,
  annotateService,
  createService,
  engineService,
  heldHosts,
  HOST_HOLDERS,
  publishEngine,
  publishStatus,
} from './publish-ingress.ts';
import { type IngressPlan, planIngresses } from './reader/plan-ingresses.ts';
import type { IngressOptions } from './run-ingress.ts';

/** The objects that ask for routes. */
export interface RouteSources {
  ingresses(): readonly Ingress[];
}

/** A burst of changes is worked on once. */
const SETTLE_MS = 200;
const RETRY_MS = 5000;
/** The Service of the engines has an address sooner, unless something is missing. */
const ADDRESS_MS = 20_000;
/** Certificates near their end, and Events of lasting problems must be repeated. */
const AGAIN_MS = 10 * 60_000;
const MESSAGE_LENGTH_MAX = 1000;
const NOTES_MAX = 50;

/** Keeps this board's engine equal to the routes that objects ask for, and tells their owners what came of them. */
export class RouteServer {
  readonly #options: IngressOptions;
  readonly #sources: RouteSources;
  readonly #changed: Doorbell;
  readonly #caches: ClusterCaches;
  readonly #admission: Admission;
  readonly #keeper: CertificateKeeper;
  readonly #told: LastingEvents;
  #authority: HomeAuthority | undefined;
  #served = '';
  /** The annotations that this board wrote last. Boards may differ for a while, and must not overwrite each other without end meanwhile. */
  #noted = { text: '', atMs: 0 };

  /** @param changed rung by whoever keeps the sources */
  constructor(options: IngressOptions, sources: RouteSources, changed: Doorbell) {
    const { client, identity, clock, log, recorder, engine } = options;
    this.#options = options;
    this.#sources = sources;
    this.#changed = changed;
    this.#caches = new ClusterCaches(options, () => changed.ring());
    this.#admission = new Admission(engine);
    this.#keeper = new CertificateKeeper({ client, identity, clock, log, onProblems: () => changed.ring() });
    this.#told = new LastingEvents(recorder, clock);
  }

  async run(signal: AbortSignal): Promise<void> {
    await runTogether([this.#caches, this.#keeper, { run: this.#serve.bind(this) }], signal);
  }

  async #serve(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      const ms = await this.#sync(signal).catch((error: unknown) => {
        if (!signal.aborted) log.error('routes are not served as they should be', { error });
        return RETRY_MS;
      });
      await this.#changed.wait({ ms, settleMs: SETTLE_MS, clock }, signal);
    }
  }

  /** Gives after how long to look again, changed or not. */
  async #sync(signal: AbortSignal): Promise<number> {
    const own = this.#sources.ingresses();
    const plan = await this.#caches.planWith(
      (cluster) => planIngresses(own, cluster, heldHosts(this.#service())),
      signal,
    );
    this.#tell('plan', plan.problems);
    const offered = await this.#certificates(plan, signal);
    this.#tell('certificates', offered.problems);
    await this.#apply(plan, offered, signal);
    if (own.length === 0 && this.#service() === undefined) return AGAIN_MS;
    await this.#publish(own, plan, offered.notes, signal);
    return addressesOf(this.#service()).length > 0 ? AGAIN_MS : ADDRESS_MS;
  }

  #service(): Service | undefined {
    return this.#caches.services.lister.get(INGRESS_SERVICE.namespace, INGRESS_SERVICE.name);
  }

  async #certificates(plan: RoutePlan, signal: AbortSignal): Promise<OfferedCertificates> {
    const { client, clock } = this.#options;
    const secret =
      this.#caches.secret(HOME_AUTHORITY.namespace, HOME_AUTHORITY.name) ??
      (await openHomeAuthority(client, clock.nowMs(), signal));
    if (this.#authority?.isIn(secret) !== true) this.#authority = new HomeAuthority(secret, clock);
    return offerCertificates(plan, {
      authority: this.#authority,
      bundle: (key) => {
        const [namespace = '', name = ''] = key.split('/');
        return bundleOf(this.#caches.secret(namespace, name));
      },
      failure: (key) => this.#keeper.problemOf(key),
      nowMs: clock.nowMs(),
    });
  }

  async #apply(plan: RoutePlan, { certificates }: OfferedCertificates, signal: AbortSignal): Promise<void> {
    const { engine, address, log } = this.#options;
    const { settings } = this.#caches;
    const acme = readAcmeSettings(settings);
    const wanted = acme === undefined ? [] : wantedCertificates(plan);
    this.#keeper.want(wanted, acme);
    const thumbprint = wanted.length === 0 ? undefined : await this.#keeper.thumbprint(signal);
    const trustedProxies = readSources(clusterSetting(settings, 'trustedProxies').join()).ranges;
    const { files, problems } = await this.#admission.admit(
      plan,
      { address, certificates, thumbprint, trustedProxies },
      signal,
    );
    this.#tell('engine', problems);
    const text = JSON.stringify([...files]);
    if (text === this.#served) return;
    await engine.apply(files, plan.routes.length > 0, signal);
    this.#served = text;
    log.info('serving routes', { routes: plan.routes.length, refused: problems.length });
  }

  async #publish(
    own: readonly Ingress[],
    plan: IngressPlan,
    notes: readonly CertificateNote[],
    signal: AbortSignal,
  ): Promise<void> {
    const { client, nodeName, address, clock } = this.#options;
    const [service, { frontends }] = [this.#service(), plan];
    // A Service that is there may have been changed on purpose.
    if (service === undefined) return createService(client, engineService(INGRESS_SERVICE.name, frontends), signal);
    const node = this.#caches.nodes.lister.get('', nodeName);
    if (node !== undefined)
      await publishEngine(client, { service: INGRESS_SERVICE.name, frontends, node, address }, signal);
    const wanted = [...new Set(plan.routes.map(({ host }) => host))].flatMap((host) => {
      const holder = plan.holders.holderOf(host);
      return holder === undefined
        ? []
        : { host, owner: ingressOwner(holder), since: holder.metadata?.creationTimestamp ?? '' };
    });
    const { names, problems } = planLocalNames(wanted, service, {
      services: this.#caches.services.lister.list(),
      nodes: this.#caches.nodes.lister.list(),
    });
    this.#tell('address', [...problems, ...this.#unreached(own, service)]);
    const annotations = {
      [LOCAL_NAMES]: names.join(),
      [HOST_HOLDERS]: JSON.stringify(plan.holders.record()),
      [CERTIFICATE_NOTES]: JSON.stringify(notes.slice(0, NOTES_MAX)),
    };
    const noted = { text: JSON.stringify([service.metadata?.uid, annotations]), atMs: clock.monotonicMs() };
    const isNoted = noted.text === this.#noted.text && noted.atMs - this.#noted.atMs < AGAIN_MS / 2;
    // Statuses go on whatever becomes of the annotations, and of each other.
    const results = await Promise.allSettled([
      annotateService(client, service, isNoted ? {} : annotations, signal),
      ...own.map(async (ingress) => publishStatus(client, ingress, service, signal)),
    ]);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    if (!isNoted) this.#noted = noted;
  }

  #unreached(own: readonly Ingress[], service: Service): Problem[] {
    const ageMs = this.#options.clock.nowMs() - Date.parse(service.metadata?.creationTimestamp ?? '');
    if (addressesOf(service).length > 0 || !(ageMs > ADDRESS_MS)) return [];
    const message = `No address yet: "kubectl -n ${INGRESS_SERVICE.namespace} describe service ${INGRESS_SERVICE.name}" says why`;
    return own.map((ingress) => ({ owner: ingressOwner(ingress), reason: 'NoAddress', message }));
  }

  #tell(topic: string, problems: readonly Problem[]): void {
    const facts = problems.map(({ owner, reason, message }) => ({
      about: owner,
      type: 'Warning' as const,
      reason,
      message: message.slice(0, MESSAGE_LENGTH_MAX),
    }));
    this.#told.say(topic, facts);
  }
}

function ingressOwner(ingress: Ingress): Problem['owner'] {
  return ownerOf(ingress, 'networking.k8s.io/v1', 'Ingress');
}
