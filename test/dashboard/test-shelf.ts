import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildPage } from '../../scripts/build-page.ts';
import { KINDS } from '../../src/api/kinds/rows.ts';
import type { KubeObject } from '../../src/api/objects.ts';
import { pageCertificate } from '../../src/board/page-certificate.ts';
import { boardFiles } from '../../src/bootstrap/board-files.ts';
import type { HttpApiClient } from '../../src/client/http-api-client.ts';
import { nodes } from '../../src/client/resources.ts';
import type { DashboardOptions } from '../../src/dashboard/dashboard-options.ts';
import { DayRecord } from '../../src/dashboard/history/day-record.ts';
import { runDashboard } from '../../src/dashboard/run-dashboard.ts';
import { createAuthority, issue } from '../../src/pki/pki.ts';
import { systemClock as clock } from '../../src/process/clock.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { probeTcp } from '../../src/wire/tcp-probe.ts';
import { startTestCluster, type TestCluster, type TestClusterOptions } from '../apiserver/test-cluster.ts';
import { clientAs, until } from '../controller/real-cluster.ts';
import { freePort } from '../fake/free-port.ts';
import { board, BOARDS } from './household.ts';
import { type StandInKubelet, startStandInKubelet } from './stand-in-kubelet.ts';

/** The page before a real API server, with the roles that control boards have. Five boards are stood in for. */
export interface TestShelf {
  readonly api: TestCluster;
  readonly admin: HttpApiClient;
  readonly url: string;
  readonly assetFolder: string;
  readonly record: DayRecord;
  kubelet(board: string): StandInKubelet;
  /** Boards that answer no knock. */
  readonly unplugged: Set<string>;
  /** Creates the objects with their status. */
  put(...objects: KubeObject[]): Promise<void>;
  /** Runs the command line as the administrator; gives its standard output. */
  bramble(args: readonly string[], input?: string): Promise<string>;
  /** Ends the page's server with all its connections. */
  stopPage(): Promise<void>;
  /** Starts a server with an empty memory at the same address, as another board would. */
  startPage(nodeName: string): Promise<void>;
  close(): Promise<void>;
}

interface TestShelfOptions {
  /** The first three bytes of the boards' addresses, which must be this machine's own. */
  readonly network?: string;
  readonly api?: TestClusterOptions;
  readonly page?: Partial<DashboardOptions>;
}

export async function startTestShelf({ network = '127.0.0', ...more }: TestShelfOptions = {}): Promise<TestShelf> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-page-'));
  const files = boardFiles(folder);
  await mkdir(files.pki, { recursive: true });
  const authority = await createAuthority('boards and front proxy', Date.now());
  const subject = { commonName: 'front-proxy-client' };
  const proxy = await issue({ authority, subject, usages: ['client'], nowMs: Date.now(), lifetimeMs: 86_400_000 });
  const [caFile, certFile, keyFile] = [join(folder, 'ca'), join(folder, 'cert'), join(folder, 'key')];
  await Promise.all([
    writeFile(caFile, authority.certPem),
    writeFile(certFile, proxy.certPem),
    writeFile(keyFile, proxy.keyPem),
  ]);
  const requestHeader = { clientCaFile: caFile, allowedNames: [subject.commonName] };
  const api = await startTestCluster({ kubelet: { caFile, certFile, keyFile }, requestHeader, ...more.api });
  const admin = clientAs(api, api.admin);
  const client = clientAs(api, await api.issueClient('system:bramble:control', ['system:bramble:control-boards']));
  const closed = new AbortController();
  const kubelets = new Map<string, StandInKubelet>();
  const addressOf = (name: string): string => `${network}.${11 + BOARDS.findIndex((one) => one === name)}`;
  const unplugged = new Set<string>();
  const options = {
    client,
    frontProxy: {
      servers: [api.url],
      files: [],
      load: async () => ({ ca: api.ca, cert: proxy.certPem, key: proxy.keyPem }),
    },
    bindAddress: '127.0.0.1',
    port: await freePort(),
    certificate: pageCertificate({ client, files, altNames: ['bramble.local', '127.0.0.1'], clock, log }),
    assetFolder: join(folder, 'page'),
    probe: async (address: string) =>
      [...unplugged].some((name) => addressOf(name) === address) ? 'silent' : 'answers',
    clock,
    log,
    ...more.page,
  } as const;
  const record = new DayRecord();
  let stopPage = async (): Promise<void> => undefined;
  const shelf: TestShelf = {
    api,
    admin,
    url: `https://127.0.0.1:${options.port}`,
    assetFolder: options.assetFolder,
    record,
    unplugged,
    kubelet: (name) => kubelets.get(name) as StandInKubelet,
    put: async (...objects) => {
      for (const object of objects) await createWithStatus(admin, object);
    },
    bramble: async (args, input) => {
      const env = { ...process.env, KUBECONFIG: join(api.folder, 'kubeconfig'), DISPLAY: '', WAYLAND_DISPLAY: '' };
      const running = promisify(execFile)(process.execPath, [join(import.meta.dirname, '../../src/main.ts'), ...args], {
        env,
      });
      running.child.stdin?.end(input);
      return (await running).stdout.trim();
    },
    stopPage: async () => stopPage(),
    startPage: async (nodeName) => {
      const stop = new AbortController();
      const running = runDashboard({ ...options, nodeName, record }, stop.signal);
      stopPage = async () => {
        stop.abort();
        await running;
      };
      await until(async () => (await probeTcp('127.0.0.1', options.port, 1000)) === 'answers');
    },
    close: async () => {
      await stopPage();
      closed.abort();
      for (const one of [admin, client]) one.close();
      await api.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
  await buildPage(options.assetFolder);
  // The API server writes its roles after it has begun to serve.
  await until(async () => client.request('GET', '/api/v1/namespaces/kube-system/secrets').then(Boolean, () => false));
  await until(async () => admin.request('GET', '/readyz').then(Boolean, () => false));
  await shelf.put({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'home' } });
  await shelf.put({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'home', name: 'default' } });
  for (const name of BOARDS) {
    const kubelet = await startStandInKubelet({ name, address: addressOf(name), authority }, closed.signal);
    kubelets.set(name, kubelet);
    if (name.startsWith('c'))
      kubelet.readings.metrics = `etcd_server_has_leader 1\netcd_server_is_leader ${Number(name === 'c2')}`;
    const node = board(name, addressOf(name));
    await admin.create(nodes, {
      ...node,
      status: { ...node.status, daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } } },
    });
    await admin.patch(nodes, { namespace: '', name }, { type: 'merge', body: { spec: { taints: null } } });
  }
  await shelf.startPage('c1');
  return shelf;
}

async function createWithStatus(client: HttpApiClient, object: KubeObject & { status?: object }): Promise<void> {
  const resource = KINDS.find(({ kind }) => kind === object.kind);
  if (resource === undefined) throw new Error(`no kind is called ${object.kind}`);
  const { namespace = '', name = '' } = object.metadata ?? {};
  await client.create(resource, object);
  const patch = { type: 'merge', body: { status: object.status } } as const;
  if (object.status !== undefined) await client.patch(resource, { namespace, name }, patch, { subresource: 'status' });
}
