import { CERTIFICATE_NOTES, type CertificateNote } from '../api/certificate-notes.ts';
import { HOME_AUTHORITY } from '../api/home-authority.ts';
import { nodeIpv6 } from '../api/ipv6-plan.ts';
import { INGRESS_SERVICE, isEngineService } from '../api/load-balancer.ts';
import type { Ingress } from '../api/objects.ts';
import { LastingEvents } from '../client/lasting-events.ts';
import type { Doorbell } from '../process/doorbell.ts';
import { runTogether } from '../process/run-together.ts';
import { clusterSetting } from '../settings/cluster-settings.ts';
import { readAcmeSettings } from './acme/acme-settings.ts';
import { CertificateKeeper } from './acme/certificate-keeper.ts';
import { wantedCertificates } from './acme/certificate-plan.ts';
import { ClusterCaches } from './caches/cluster-caches.ts';
import { bundleOf } from './certificates/certificate-bundle.ts';
import { HomeAuthority, openHomeAuthority } from './certificates/home-authority.ts';
import { offerCertificates, type OfferedCertificates } from './certificates/offer-certificates.ts';
import type { DatagramRelay } from './datagram-relay.ts';
import { ServiceAnnotator } from './engine-service.ts';
import type { GatewayCaches } from './gateway/gateway-caches.ts';
import { GatewayPublisher } from './gateway/gateway-publisher.ts';
import { planGateways } from './gateway/plan-gateways.ts';
import { Admission } from './haproxy/admission.ts';
import { IngressPublisher } from './ingress-publisher.ts';
import { mergedPlans, type Problem, type RoutePlan } from './plan/route-plan.ts';
import { readSources } from './plan/sources.ts';
import { planIngresses } from './reader/plan-ingresses.ts';
import type { IngressOptions } from './run-ingress.ts';

/** The objects that ask for routes. */
export interface RouteSources {
  ingresses(): readonly Ingress[];
  readonly gateways: Pick<GatewayCaches, 'objects' | 'isKnown'>;
}

/** A burst of changes is worked on once. */
const SETTLE_MS = 100;
const RETRY_MS = 5000;
const PENDING_MS = 20_000;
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
  readonly #ingresses: IngressPublisher;
  readonly #gateways: GatewayPublisher;
  readonly #notes: ServiceAnnotator;
  readonly #told: LastingEvents;
  #authority: HomeAuthority | undefined;
  /** Loaded with the first UDP port. */
  #relay: DatagramRelay | undefined;
  #served = '';

  /** @param changed rung by whoever keeps the sources */
  constructor(options: IngressOptions, sources: RouteSources, changed: Doorbell) {
    const { client, identity, clock, log, recorder, engine } = options;
    this.#options = options;
    this.#sources = sources;
    this.#changed = changed;
    this.#caches = new ClusterCaches(options, () => changed.ring());
    this.#admission = new Admission(engine);
    this.#keeper = new CertificateKeeper({ client, identity, clock, log, onProblems: () => changed.ring() });
    this.#ingresses = new IngressPublisher(options, this.#caches);
    this.#gateways = new GatewayPublisher(options, this.#caches);
    this.#notes = new ServiceAnnotator(client, clock);
    this.#told = new LastingEvents(recorder, clock);
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      await runTogether([this.#caches, this.#keeper, { run: this.#serve.bind(this) }], signal);
    } finally {
      await this.#relay?.close();
    }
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
    const [own, objects, isKnown] = [
      this.#sources.ingresses(),
      this.#sources.gateways.objects(),
      this.#sources.gateways.isKnown,
    ];
    const [ofIngresses, ofGateways] = await this.#caches.planWith(
      (cluster) => [planIngresses(own, cluster, this.#ingresses.heldHosts()), planGateways(objects, cluster)] as const,
      signal,
    );
    const plan = mergedPlans([ofIngresses, ofGateways]);
    this.#tell('plan', plan.problems);
    const offered = await this.#certificates(plan, signal);
    this.#tell('certificates', offered.problems);
    const refused = await this.#apply(plan, offered, signal);
    this.#tell('engine', refused);
    const relayFailures = await this.#relayDatagrams(plan, signal).then(
      () => [],
      (error: unknown) => [error],
    );
    const published = [await this.#ingresses.publish(own, ofIngresses, signal)];
    // With half of the objects, a Gateway would seem gone and lose its address.
    if (isKnown)
      published.push(
        await this.#gateways.publish(ofGateways, objects, { refused, isOutdated: () => this.#changed.hasRung }, signal),
      );
    this.#tell(
      'address',
      published.flatMap(({ problems }) => problems),
    );
    await this.#note(offered.notes, signal);
    const failures = [...relayFailures, ...published.flatMap((one) => one.failures)];
    if (failures.length > 0) throw new AggregateError(failures, 'Some ports, addresses or statuses are missing');
    return published.some(({ isPending }) => isPending) ? PENDING_MS : AGAIN_MS;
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

  /** Gives what the engine has refused. */
  async #apply(plan: RoutePlan, { certificates }: OfferedCertificates, signal: AbortSignal): Promise<Problem[]> {
    const { engine, address, log } = this.#options;
    const { settings } = this.#caches;
    const acme = readAcmeSettings(settings);
    const wanted = acme === undefined ? [] : wantedCertificates(plan);
    const thumbprint = wanted.length === 0 ? undefined : await this.#keeper.thumbprint(signal);
    const trustedProxies = readSources(clusterSetting(settings, 'trustedProxies').join()).ranges;
    const ipv6Address = nodeIpv6(this.#caches.nodes.lister.get('', this.#options.nodeName));
    const { files, problems } = await this.#admission.admit(
      plan,
      { address, ipv6Address, certificates, thumbprint, trustedProxies },
      signal,
    );
    const text = JSON.stringify([...files]);
    if (text !== this.#served) {
      const isKept = plan.routes.length > 0 || plan.frontends.some(({ streams }) => streams !== undefined);
      await engine.apply(files, isKept, signal);
      this.#served = text;
      log.info('serving routes', { routes: plan.routes.length, refused: problems.length });
    }
    // Only now: an authority that asked before the engine had the challenge's page would count a failure.
    this.#keeper.want(wanted, acme);
    return problems;
  }

  async #relayDatagrams({ frontends }: RoutePlan, signal: AbortSignal): Promise<void> {
    if (frontends.some(({ ports }) => ports.some(({ isUdp }) => isUdp)))
      this.#relay ??= new (await import('./datagram-relay.ts')).DatagramRelay((error) => {
        this.#options.log.error('the UDP relay has failed', { error });
        this.#changed.ring();
      });
    await this.#relay?.serve(this.#options.address, frontends, signal);
  }

  /** Leaves the troubles of certificates where `bramble status` reads them. */
  async #note(notes: readonly CertificateNote[], signal: AbortSignal): Promise<void> {
    const annotations = { [CERTIFICATE_NOTES]: JSON.stringify(notes.slice(0, NOTES_MAX)) };
    const own = this.#caches.services.lister.list(INGRESS_SERVICE.namespace).filter(isEngineService);
    await Promise.all(own.map(async (service) => this.#notes.write(service, annotations, signal)));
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
