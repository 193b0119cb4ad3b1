/**
 * Runs upstream's conformance tests of the API without boards: against an API server and the controllers, boards that only say
 * that their pods run, and upstream's webhooks as programs of this machine.
 *
 *   sudo unshare --net node test/conformance/simulated.ts <folder of build.sh> [regular expression over the tests' names]
 *
 * `BEYOND=1` runs the tests beyond conformance instead. `PROCS` says how many run at once (those of webhooks need 1), `TIMEOUT` ends the run.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Test } from 'tap';
import type { Pod } from '../../src/api/objects.ts';
import { secrets } from '../../src/client/resources.ts';
import { systemClock } from '../../src/process/clock.ts';
import { exec } from '../../src/host/exec.ts';
import { silentLog } from '../../src/process/log.ts';
import { NodeLease } from '../../src/kubelet/node/node-lease.ts';
import { type RealCluster, startRealCluster } from '../controller/real-cluster.ts';
import { NOT_BEYOND } from './beyond.ts';

const AREAS = String.raw`\[sig-(api-machinery|auth|cli|instrumentation|architecture)\] .*\[Conformance\]`;
/** What these look at is done by containers. */
const NEED_BOARDS =
  'Aggregator|Guestbook|IssuerDiscovery|Kubectl (describe|expose|logs)|Update Demo|mount (an API token|projected)|attaching pod' +
  '|ClusterTrustBundleProjection|Projected PodCertificate';
const BEYOND_AREAS = String.raw`\[sig-(api-machinery|auth|cli|apps)\]`;
const BEYOND_NEED_BOARDS = [
  'Kubectl (Port forwarding|exec|logs|copy|events|cluster-info)|Simple pod|kubectl debug',
  'NodeAuthenticator|set ownership and permission|restrict access by-node|private image',
  'StatefulSetBasic|Non-retain StatefulSet|cloud load-balancer|sometimes fail|pod failure policy|only after they have failed',
  'evict unready pods|update the status ready field',
].join('|');
const isBeyond = process.env['BEYOND'] === '1';
const BOARDS = ['w1', 'w2'];
/** Where simulated pods are: all of it leads to this machine. */
const PODS = '10.244.0.0/16';

/** Some of the programs do not start without a service account's token, which they do not use. */
const IN_POD = `mount -t tmpfs tmpfs /run && mkdir -p /run/secrets/kubernetes.io/serviceaccount &&
  echo none >/run/secrets/kubernetes.io/serviceaccount/token && exec "$0" "$@"`;

/** Runs the webhooks that pods ask for, the last one of each port. */
class Webhooks {
  readonly #cluster: RealCluster;
  readonly #program: string;
  readonly #folder: string;
  readonly #known = new Set<string>();
  readonly #running = new Map<string, ChildProcess>();

  constructor(cluster: RealCluster, program: string, folder: string) {
    this.#cluster = cluster;
    this.#program = program;
    this.#folder = folder;
  }

  /** Starts the pod's webhook, if it has one that is not known yet. */
  async start({ metadata: { namespace = '', uid = '' } = {}, spec }: Pod): Promise<void> {
    const { args = [], volumeMounts = [] } = spec?.containers[0] ?? {};
    const secret = spec?.volumes?.find((volume) => volume.secret !== undefined);
    if (args[0]?.endsWith('webhook') !== true || secret === undefined || this.#known.has(uid)) return;
    this.#known.add(uid);
    const files = join(this.#folder, uid);
    await mkdir(files);
    const { data = {} } = await this.#cluster.admin.get(secrets, namespace, secret.secret?.secretName ?? '');
    for (const [name, value] of Object.entries(data)) await writeFile(join(files, name), Buffer.from(value, 'base64'));
    const mountPath = volumeMounts.find(({ name }) => name === secret.name)?.mountPath ?? '';
    const port = args.find((arg) => arg.startsWith('--port=')) ?? '';
    await this.#end(port);
    const own = args.map((arg) => arg.replace(mountPath, files));
    const env = { ...process.env, KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: '443' };
    const argv = ['--mount', 'sh', '-c', IN_POD, this.#program, ...own];
    this.#running.set(port, spawn('unshare', argv, { stdio: 'ignore', env }));
  }

  async end(): Promise<void> {
    for (const port of this.#running.keys()) await this.#end(port);
  }

  async #end(port: string): Promise<void> {
    const child = this.#running.get(port);
    if (child === undefined || child.exitCode !== null) return;
    child.kill();
    await once(child, 'exit');
  }
}

/** The exit code of a pod whose command does nothing but end. */
function exitCodeOf({ spec }: Pod): number | undefined {
  const command = spec?.restartPolicy === 'Always' ? '' : (spec?.containers[0]?.command?.at(-1) ?? '');
  const code = /^exit (\d+)$/.exec(command)?.[1] ?? { '/bin/true': '0', '/bin/false': '1' }[command];
  return code === undefined ? undefined : Number(code);
}

async function run(folder: string, focus: string): Promise<number> {
  await exec(['ip', 'link', 'set', 'lo', 'up']);
  await exec(['ip', 'address', 'add', PODS, 'dev', 'lo']);
  const ends: (() => unknown)[] = [];
  const test = { teardown: (end: () => unknown) => ends.push(end) } as unknown as Test;
  const work = await mkdtemp(join(tmpdir(), 'bramble-conformance-'));
  const cluster = await startRealCluster(test, { boards: BOARDS });
  const stop = new AbortController();
  ends.unshift(() => stop.abort());
  // Each test ends by waiting until all Nodes are Ready, which silent ones do not stay.
  const lease = { client: cluster.admin, clock: systemClock, log: silentLog, node: () => undefined };
  for (const nodeName of BOARDS)
    void new NodeLease({ ...lease, nodeName, durationSeconds: 120, renewMs: 4000 }).run(stop.signal);
  const webhooks = new Webhooks(cluster, join(folder, 'bin/agnhost'), work);
  cluster.boards.isReady = (pod) => {
    webhooks.start(pod).catch((error: unknown) => console.error('a webhook does not start', error));
    return true;
  };
  cluster.boards.exitCodeOf = exitCodeOf;
  const argv = [
    'run',
    `-procs=${process.env['PROCS'] ?? 1}`,
    '-grace-period=5s',
    '-no-color',
    `-timeout=${process.env['TIMEOUT'] ?? '3h'}`,
    `-focus=${focus}`,
    `-skip=${isBeyond ? `${NOT_BEYOND}|${BEYOND_NEED_BOARDS}` : NEED_BOARDS}`,
    join(folder, 'bin/e2e.test'),
    '--',
    `-kubeconfig=${join(cluster.api.folder, 'kubeconfig')}`,
    `-kubectl-path=${join(folder, 'bin/kubectl')}`,
    `-repo-root=${join(folder, 'kubernetes')}`,
    `-report-dir=${work}`,
    '-provider=skeleton',
    '-disable-log-dump',
  ];
  const tests = spawn(join(folder, 'bin/ginkgo'), argv, { stdio: 'inherit' });
  const [code] = (await once(tests, 'exit')) as [number | null];
  await webhooks.end();
  for (const end of ends) await end();
  const lists = spawn(process.execPath, [join(import.meta.dirname, 'passed.ts'), join(work, 'junit_01.xml')], {
    stdio: 'inherit',
  });
  await once(lists, 'exit');
  await rm(work, { recursive: true });
  return code ?? 1;
}

const [, , folder, focus = isBeyond ? BEYOND_AREAS : AREAS] = process.argv;
if (folder === undefined) throw new Error('the folder that build.sh has filled must be given');
process.exitCode = await run(resolve(folder), focus);
