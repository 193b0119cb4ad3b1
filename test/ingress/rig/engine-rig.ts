import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { HOME_DOMAINS, homeAuthoritySecret } from '../../../src/api/home-authority.ts';
import { INGRESS_PORTS } from '../../../src/api/load-balancer.ts';
import type { Ingress, Service } from '../../../src/api/objects.ts';
import { bundleOf } from '../../../src/ingress/certificates/certificate-bundle.ts';
import { HomeAuthority } from '../../../src/ingress/certificates/home-authority.ts';
import { offerCertificates } from '../../../src/ingress/certificates/offer-certificates.ts';
import { Admission, type Offer } from '../../../src/ingress/haproxy/admission.ts';
import { type Files, Haproxy, type HaproxyOptions, type IngressEngine } from '../../../src/ingress/haproxy/engine.ts';
import type { ClusterView } from '../../../src/ingress/plan/cluster-view.ts';
import type { Problem, RoutePlan } from '../../../src/ingress/plan/route-plan.ts';
import { planIngresses } from '../../../src/ingress/reader/plan-ingresses.ts';
import { createConstrainedAuthority } from '../../../src/pki/pki.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { type Answer, ask, type Question } from './ask.ts';
import { type Known, service, viewOf } from './objects.ts';
import { HAPROXY, type Master, startHaproxy, type Version } from './programs.ts';

export const HOME = await createConstrainedAuthority('Home', HOME_DOMAINS, Date.now());
const authority = new HomeAuthority(homeAuthoritySecret(HOME), systemClock);
const { signal } = new AbortController();

/** An app that answers with what it was asked. */
export function echoing(app: string): RequestListener {
  return ({ url, method, headers, socket }: IncomingMessage, response: ServerResponse) =>
    void response.end(
      JSON.stringify({ app, url, method, headers, serverName: (socket as TLSSocket).servername || undefined }),
    );
}

type Limits = Partial<Pick<HaproxyOptions, 'memoryBytes'>>;

/** Real HAProxy at a loopback address of its own, with the apps `a`, `b` and `c` in the namespaces `home` and `other`. */
export class EngineRig {
  readonly address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  readonly services: Service[] = [];
  readonly folder: string;
  readonly haproxy: Haproxy;
  /** `haproxy` without a chroot and a user of its own. */
  readonly engine: IngressEngine;
  readonly #admission: Admission;
  readonly #servers: Server[] = [];
  /** How often HAProxy was started or told to read its files again. */
  reloads = 0;
  #master: Master | undefined;

  private constructor(version: Version, folder: string, more: Limits) {
    const program = HAPROXY[version];
    const socket = join(folder, 'master.sock');
    const reload = async (mainFile: string): Promise<void> => {
      this.reloads += 1;
      if (this.#master === undefined) this.#master = await startHaproxy(version, mainFile, socket);
      else this.#master.reload();
    };
    const files = { savedFile: join(folder, 'saved.json'), root: join(folder, 'run'), socket };
    const haproxy = new Haproxy({
      ...files,
      memoryBytes: async () => 1 << 30,
      ...more,
      program,
      reload,
      log: silentLog,
    });
    const unconfined = (files: Files): Files =>
      new Map(
        Array.from(files, ([name, text]) => [
          name,
          text.replaceAll(/^ {2}(user haproxy|group haproxy|chroot .*)\n/gm, ''),
        ]),
      );
    this.folder = folder;
    this.haproxy = haproxy;
    this.engine = {
      get hasSaved() {
        return haproxy.hasSaved;
      },
      check: async (files, stop) => haproxy.check(unconfined(files), stop),
      apply: async (files, isKept, stop) => haproxy.apply(unconfined(files), isKept, stop),
    };
    this.#admission = new Admission(this.engine);
  }

  static async open(version: Version, more: Limits = {}): Promise<EngineRig> {
    const rig = new EngineRig(version, await mkdtemp(join(tmpdir(), 'bramble-ingress-')), more);
    for (const name of ['a', 'b', 'c']) await rig.addApp(name, createServer({ maxHeaderSize: 1 << 20 }, echoing(name)));
    return rig;
  }

  /** Runs the server behind a Service of that name, whose port is called `web`. Gives its port. */
  async addApp(name: string, server: Server): Promise<number> {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    this.#servers.push(server);
    for (const namespace of ['home', 'other'])
      this.services.push(service(name, { clusterIP: '127.0.0.1', ports: [{ name: 'web', port }] }, namespace));
    return port;
  }

  /** Serves these Ingresses from now on. Gives the problems that would become Events. */
  async serve(
    ingresses: readonly Ingress[],
    objects: readonly Known[] = [],
    more: Partial<Offer> = {},
  ): Promise<Problem[]> {
    return this.servePlan((cluster) => planIngresses(ingresses, cluster), objects, more);
  }

  async servePlan(
    read: (cluster: ClusterView) => RoutePlan,
    objects: readonly Known[] = [],
    more: Partial<Offer> = {},
  ): Promise<Problem[]> {
    const cluster = viewOf([...this.services, ...objects], this.address);
    const plan = read(cluster);
    const offered = await offerCertificates(plan, {
      authority,
      bundle: (key) => bundleOf(cluster.secret(key.split('/')[0] ?? '', key.split('/')[1] ?? '')),
      failure: () => undefined,
      nowMs: Date.now(),
    });
    const { files, problems } = await this.#admission.admit(
      plan,
      { address: this.address, certificates: offered.certificates, ...more },
      signal,
    );
    await this.engine.apply(files, true, signal);
    return [...plan.problems, ...offered.problems, ...problems];
  }

  async get(host: string, path: string, question: Question = {}): Promise<Answer> {
    return ask(
      { address: this.address, port: INGRESS_PORTS[question.isTls === true ? 'https' : 'http'] },
      host,
      path,
      question,
    );
  }

  /** The answer in few words: `a /path` from an app, `302 LOCATION`, or the status alone. */
  async say(host: string, path: string, question: Question = {}): Promise<string> {
    const { status, headers, echo } = await this.get(host, path, question);
    return echo === undefined ? `${status} ${headers.location ?? ''}`.trim() : `${echo.app} ${echo.url}`;
  }

  get masterPid(): number {
    return this.#master?.pid ?? Number.NaN;
  }

  async stopEngine(): Promise<void> {
    await this.#master?.stop();
    this.#master = undefined;
  }

  async close(): Promise<void> {
    await this.stopEngine();
    for (const server of this.#servers) server.close();
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** Each problem as `owner reason`, sorted, each once. */
export function reasonsOf(problems: readonly Problem[]): string[] {
  return [...new Set(problems.map(({ owner, reason }) => `${owner.name} ${reason}`))].toSorted();
}
