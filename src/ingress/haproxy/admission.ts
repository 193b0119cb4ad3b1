import { closingMatch } from '../plan/path-text.ts';
import { isGuarded, type Owner, type Problem, type Route, type RoutePlan } from '../plan/route-plan.ts';
import type { Files, IngressEngine } from './engine.ts';
import type { EngineOptions } from './frontend-section.ts';
import { engineFiles } from './haproxy-config.ts';
import { fixedText } from './words.ts';

type Served = EngineOptions['certificates'][number];

/** A certificate, and the owner to tell when the engine refuses it. One without an owner is the cluster's own. */
export interface OfferedCertificate extends Served {
  readonly owner?: Owner;
}

/** Input of one configuration. Of several certificates for one host, the first that the engine takes is served. */
export interface Offer extends Omit<EngineOptions, 'certificates'> {
  readonly certificates: readonly OfferedCertificate[];
}

/** One owner's routes, or one certificate: the engine takes or refuses it as a whole. */
interface Part {
  readonly owner: Owner;
  readonly routes: readonly Route[];
  readonly certificate?: OfferedCertificate;
  /** The whole content, so that a change of the part is checked again. */
  readonly key: string;
}

/** Finds the largest configuration that the engine takes, so that a refusal costs only the object that caused it. */
export class Admission {
  readonly #engine: Pick<IngressEngine, 'check'>;
  /** The engine's reason for each refused part that is still asked for, by key. */
  #refused = new Map<string, string>();
  #lastGood = '';

  constructor(engine: Pick<IngressEngine, 'check'>) {
    this.#engine = engine;
  }

  /** Files that have passed the engine's check. @throws Error when the engine refuses even a configuration without routes */
  async admit(plan: RoutePlan, offer: Offer, signal: AbortSignal): Promise<{ files: Files; problems: Problem[] }> {
    const parts = partsOf(plan, offer);
    const keys = new Set(parts.map(({ key }) => key));
    this.#refused = new Map([...this.#refused].filter(([key]) => keys.has(key)));
    const render = (count: number): Files => this.#render(plan, offer, parts.slice(0, count));
    const check = async (count: number): Promise<string | undefined> => {
      const files = render(count);
      const text = fixedText(files);
      const reason = text === this.#lastGood ? undefined : await this.#engine.check(files, signal);
      if (reason === undefined && count === parts.length) this.#lastGood = text;
      return reason;
    };
    for (let reason = await check(parts.length); reason !== undefined; reason = await check(parts.length)) {
      // Bisection: the first `good` parts pass, the first `bad` ones do not.
      let [good, bad] = [-1, parts.length];
      while (bad - good > 1) {
        const middle = Math.floor((good + bad) / 2);
        const found = await check(middle);
        if (found === undefined) good = middle;
        else [bad, reason] = [middle, found];
      }
      const culprit = parts[bad - 1];
      if (culprit === undefined || this.#refused.has(culprit.key))
        throw new Error(`HAProxy refuses its configuration: ${reason}`);
      this.#refused.set(culprit.key, reason);
    }
    return { files: render(parts.length), problems: parts.flatMap((part) => this.#problemOf(part)) };
  }

  #render({ frontends, routes }: RoutePlan, offer: Offer, parts: readonly Part[]): Files {
    const served = new Map<Route | OfferedCertificate, Route | undefined>();
    for (const part of parts) {
      const isRefused = this.#refused.has(part.key);
      if (part.certificate !== undefined && !isRefused) served.set(part.certificate, undefined);
      for (const route of part.routes) served.set(route, isRefused ? closed(route) : route);
    }
    const taken = offer.certificates.filter((one) => one.owner === undefined || served.has(one));
    const firsts = Map.groupBy(taken, ({ frontend, host }) => `${frontend} ${host}`).values();
    const certificates = Array.from(firsts, (all) => all.slice(0, 1)).flat();
    return engineFiles(
      { frontends, routes: routes.flatMap((route) => served.get(route) ?? []) },
      { ...offer, certificates },
    );
  }

  #problemOf({ key, owner, routes, certificate }: Part): Problem[] {
    const why = this.#refused.get(key);
    if (why === undefined) return [];
    if (certificate !== undefined)
      return [
        {
          owner,
          reason: 'CertificateRefused',
          message: `HAProxy refuses the certificate for "${certificate.host}": ${why}`,
        },
      ];
    const outcome = routes.some(isGuarded) ? 'Closed' : 'Not served';
    return [{ owner, reason: 'RouteRefused', message: `${outcome}, since HAProxy refuses it: ${why}` }];
  }
}

function partsOf({ routes }: RoutePlan, { certificates }: Offer): Part[] {
  const byOwner = Map.groupBy(routes, ({ owner }) => `${owner.kind} ${owner.namespace}/${owner.name}`).values();
  return [
    ...certificates.flatMap((certificate) => {
      const { owner, host, pem } = certificate;
      return owner === undefined ? [] : [{ owner, routes: [], certificate, key: `${host} ${pem}` }];
    }),
    ...byOwner.flatMap((own) => own.slice(0, 1).map(({ owner }) => ({ owner, routes: own, key: JSON.stringify(own) }))),
  ];
}

/** The stand-in for a refused route. A guarded one goes on refusing all that it might have matched; an open one is left out. */
function closed(route: Route): Route | undefined {
  if (!isGuarded(route)) return undefined;
  return { ...route, match: closingMatch(route.match), filters: { isClosed: true }, backends: [] };
}
