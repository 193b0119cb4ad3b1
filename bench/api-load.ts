import { readFileSync } from 'node:fs';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { issue } from '../src/pki/pki.ts';
import { type Maker, startApiServer, startStore, type TwinCluster } from '../test/cli/twin/twin-cluster.ts';
import { cpuSeconds, processOn, processWith } from './cpu-seconds.ts';

/** One request to an API server. */
export interface Ask {
  readonly method: string;
  readonly path: string;
  readonly body?: object;
  /** JSON unless set. */
  readonly type?: string;
}

export const MERGE = 'application/merge-patch+json';
export const PODS_PATH = '/api/v1/namespaces/default/pods';
export const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const CLIENTS = 8;
const LIFE_MS = 86_400_000;
const READY_MS = 300_000;
/** Requests that a busy machine did not answer in time are sent again this often. */
const TIMEOUTS_MAX = 10;

/** An administrator's HTTP/2 connection to an API server, and the processor time of the processes that answer it. */
export class ApiLoad {
  readonly #session: ClientHttp2Session;
  readonly pids: readonly number[];

  private constructor(session: ClientHttp2Session, pids: readonly number[]) {
    this.#session = session;
    this.pids = pids;
  }

  /** Connects as soon as the server is ready. @param pids whose processor time counts */
  static async open(cluster: TwinCluster, port: number, pids: () => readonly number[]): Promise<ApiLoad> {
    const read = (name: string): string => readFileSync(cluster.file(name), 'utf8');
    const { certPem: cert, keyPem: key } = await issue({
      authority: { certPem: read('ca.crt'), keyPem: read('ca.key') },
      subject: { commonName: 'admin', organizations: ['system:masters'] },
      usages: ['client'],
      nowMs: Date.now(),
      lifetimeMs: LIFE_MS,
    });
    for (const endMs = performance.now() + READY_MS; performance.now() < endMs;) {
      const session = connect(`https://127.0.0.1:${port}`, { ca: read('ca.crt'), cert, key });
      session.on('error', () => undefined);
      const load = new ApiLoad(session, []);
      const isReady = await load.ask({ method: 'GET', path: '/readyz' }).then(
        () => true,
        () => false,
      );
      if (isReady) return new ApiLoad(session, pids());
      session.destroy();
      await sleep(50);
    }
    throw new Error('the API server did not become ready');
  }

  /** Gives the answer's text. @throws Error unless it is a success, or a conflict between two clients */
  async ask(request: Ask): Promise<string> {
    for (let left = TIMEOUTS_MAX; ; left -= 1) {
      const { code, text } = await this.#send(request);
      if (code < 300 || code === 409) return text;
      if (code !== 504 || left === 0) throw new Error(`${request.method} ${request.path}: ${code} ${text}`);
    }
  }

  async #send({ method, path, body, type = 'application/json' }: Ask): Promise<{ code: number; text: string }> {
    const stream = this.#session.request({ ':method': method, ':path': path, 'content-type': type });
    const { promise, resolve, reject } = Promise.withResolvers<{ code: number; text: string }>();
    let code = 0;
    const parts: Buffer[] = [];
    stream.on('response', (headers) => (code = headers[':status'] ?? 0));
    stream.on('data', (part: Buffer) => parts.push(part));
    stream.on('error', reject);
    stream.on('close', () => reject(new Error('the connection has ended')));
    stream.on('end', () => resolve({ code, text: Buffer.concat(parts).toString() }));
    stream.end(body === undefined ? undefined : JSON.stringify(body));
    return promise;
  }

  /** Opens a watch. */
  watch(path: string): ClientHttp2Stream {
    const stream = this.#session.request({ ':path': path });
    stream.on('error', () => undefined); // it ends with the connection
    return stream;
  }

  /** As many requests as some clients get through in that time; gives how many were answered per CPU second. */
  async perCpuSecond(next: () => Ask, runMs: number): Promise<number> {
    let count = 0;
    const taken = await this.cpuSecondsOf(async () => {
      const endMs = performance.now() + runMs;
      await atOnce(CLIENTS, async () => {
        while (performance.now() < endMs) {
          await this.ask(next());
          count += 1;
        }
      });
    });
    return count / taken;
  }

  /** Processor time that the servers spend until the work has settled. */
  async cpuSecondsOf(work: () => Promise<void>): Promise<number> {
    const sum = (): number => this.pids.reduce((total, pid) => total + cpuSeconds(pid), 0);
    const before = sum();
    await work();
    return sum() - before;
  }

  close(): void {
    this.#session.destroy();
  }
}

/** Does something for each number below `count`, some at once. */
export async function each(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  await atOnce(CLIENTS * 4, async () => {
    while (next < count) await act(next++);
  });
}

async function atOnce(count: number, work: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, work));
}

/** Starts a maker's store and API server, with the pods p0, p1, … in the namespace `default`, and an empty one, `other`. */
export async function startServers(
  cluster: TwinCluster,
  maker: Maker,
  pods: number,
): Promise<{ load: ApiLoad; port: number }> {
  const store = await startStore(cluster, maker);
  const port = await startApiServer(cluster, maker, store);
  const load = await ApiLoad.open(cluster, port, () => [processOn(port), processWith(`--listen-client-urls=${store}`)]);
  await load.ask({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: 'other' } } });
  for (const namespace of ['default', 'other']) await makeServiceAccount(load, namespace);
  await each(pods, async (i) => load.ask({ method: 'POST', path: PODS_PATH, body: webPod(`p${i}`) }));
  return { load, port };
}

/** The ServiceAccount without which no pod is taken. */
export async function makeServiceAccount(load: ApiLoad, namespace = 'default'): Promise<void> {
  const body = { metadata: { name: 'default' } };
  await load.ask({ method: 'POST', path: `/api/v1/namespaces/${namespace}/serviceaccounts`, body });
}

/** A pod as a Deployment of a small web server makes them. */
export function webPod(name: string): object {
  return {
    metadata: { name, labels: { app: 'web' } },
    spec: { containers: [webContainer('web'), webContainer('sidecar', 81)] },
  };
}

/** A container with what most have. */
function webContainer(name: string, port = 80): object {
  return {
    name,
    image: 'web:1',
    ports: [{ containerPort: port }],
    env: [{ name: 'A', value: 'b' }],
    resources: { limits: { memory: '64Mi' } },
    readinessProbe: { httpGet: { port } },
  };
}

/** A Deployment of a small web server. */
export function deployment(name: string, replicas = 1): object {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [webContainer('web')] } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec };
}

/** The server-side apply of one. */
export function applyDeployment(name: string, replicas: number): Ask {
  const path = `${DEPLOYMENTS}/${name}?fieldManager=bench&force=true`;
  return { method: 'PATCH', path, body: deployment(name, replicas), type: 'application/apply-patch+yaml' };
}
