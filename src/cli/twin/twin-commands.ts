import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import type { Command } from 'commander';
import { decodeText } from '../../api/decode-text.ts';
import { parseYaml } from '../../api/yaml.ts';
import type { ApiServerOptions } from '../../apiserver/options.ts';
import { createInformerSet } from '../../client/informer-set.ts';
import { runLeaderElection } from '../../client/leader-election.ts';
import { endpointSlices, nodes, serviceCidrs, services } from '../../client/resources.ts';
import { createLeaderMetrics } from '../../client/leader-metrics.ts';
import { systemClock } from '../../process/clock.ts';
import { MetricRegistry } from '../../process/metrics.ts';
import { runTogether } from '../../process/run-together.ts';
import { findOwnAddress } from '../../host/own-address.ts';
import {
  addSharedServerFlags,
  type SharedServerFlags,
  sharedServerOptions,
} from '../../board/flags/api-server-flags.ts';
import { allOrNone, port, seconds, split } from '../../board/flags/flag-values.ts';
import { addPartServerFlags, type PartServerFlags, runWithPartServer } from './part-server-flags.ts';
import { runPart } from '../../board/run-part.ts';
import { serviceAccountClients } from './service-account-clients.ts';
import { registerNodeTwinCommands } from './twin-node-commands.ts';
import { registerStoreTwin } from './twin-store-command.ts';
import { withClient } from '../with-client.ts';

/**
 * Parts as processes of their own, in the place of their upstream twins: the flags are the twins'. On boards `bramble
 * server` and `bramble agent` run them together.
 */
export function registerTwinCommands(program: Command): void {
  registerStoreTwin(program);
  registerApiServer(program);
  registerScheduler(program);
  registerControllerManager(program);
  registerProxy(program);
  registerNodeTwinCommands(program);
}

interface ApiServerFlags extends SharedServerFlags {
  readonly etcdServers: string;
  readonly etcdCafile?: string;
  readonly etcdCertfile?: string;
  readonly etcdKeyfile?: string;
  readonly bindAddress: string;
  readonly securePort: string;
  readonly advertiseAddress?: string;
  readonly tlsCertFile: string;
  readonly tlsPrivateKeyFile: string;
  readonly clientCaFile: string;
  readonly serviceAccountIssuer: string;
  readonly serviceAccountSigningKeyFile: string;
  readonly serviceAccountKeyFile: string[];
  readonly apiAudiences?: string;
  readonly serviceClusterIpRange: string;
  readonly kubeletClientCertificate?: string;
  readonly kubeletClientKey?: string;
  readonly kubeletCertificateAuthority?: string;
  readonly requestheaderClientCaFile?: string;
  readonly requestheaderAllowedNames: string;
  readonly proxyClientCertFile?: string;
  readonly proxyClientKeyFile?: string;
  readonly defaultNotReadyTolerationSeconds?: string;
  readonly defaultUnreachableTolerationSeconds?: string;
}

function registerApiServer(program: Command): void {
  const command = program
    .command('apiserver')
    .description('run the API server alone, over any etcd')
    .requiredOption('--etcd-servers <urls>', 'etcd servers, separated by commas; the first is preferred')
    .option('--etcd-cafile <file>', 'authority of the etcd servers')
    .option('--etcd-certfile <file>', 'client certificate for etcd')
    .option('--etcd-keyfile <file>', 'its key')
    .option('--bind-address <address>', 'where to listen', '0.0.0.0')
    .option('--secure-port <port>', 'port to listen on', '6443')
    .option(
      '--advertise-address <address>',
      'where others reach this server (default: the address of the default route)',
    )
    .requiredOption('--tls-cert-file <file>', 'serving certificate')
    .requiredOption('--tls-private-key-file <file>', 'its key')
    .requiredOption('--client-ca-file <file>', 'authority of client certificates')
    .option('--service-account-issuer <url>', 'issuer of tokens', 'https://kubernetes.default.svc.cluster.local')
    .requiredOption('--service-account-signing-key-file <file>', 'key that signs tokens')
    .option('--service-account-key-file <files...>', 'further keys whose tokens are believed', [])
    .option('--api-audiences <names>', 'audiences of the API server, separated by commas')
    .option(
      '--service-cluster-ip-range <cidr>',
      'addresses of Services; an IPv6 range may follow after a comma',
      '10.96.0.0/12',
    )
    .option('--kubelet-client-certificate <file>', 'identity towards kubelets')
    .option('--kubelet-client-key <file>', 'its key')
    .option('--kubelet-certificate-authority <file>', 'authority of kubelets')
    .option('--requestheader-client-ca-file <file>', 'authority of front proxies')
    .option('--requestheader-allowed-names <names>', 'common names of front proxies, separated by commas', '')
    .option('--proxy-client-cert-file <file>', 'identity towards the servers behind APIServices')
    .option('--proxy-client-key-file <file>', 'its key')
    .option(
      '--default-not-ready-toleration-seconds <seconds>',
      'how long pods bear with a node that is not ready (30; pods of Jobs and others 300)',
    )
    .option(
      '--default-unreachable-toleration-seconds <seconds>',
      'how long pods bear with a node that is silent (2 to 300, by the pod)',
    );
  addSharedServerFlags(command).action((flags: ApiServerFlags) =>
    runPart('apiserver', async (_log, signal) => {
      const { runApiServer } = await import('../../apiserver/run-apiserver.ts');
      await runApiServer(await apiServerOptions(flags), signal);
    }),
  );
}

async function apiServerOptions(flags: ApiServerFlags): Promise<ApiServerOptions> {
  const advertiseAddress = flags.advertiseAddress ?? (await findOwnAddress())?.address;
  if (advertiseAddress === undefined) throw new Error('this machine has no address: give --advertise-address');
  const etcdTls = allOrNone(
    flags.etcdCafile,
    flags.etcdCertfile,
    flags.etcdKeyfile,
    '--etcd-cafile, -certfile and -keyfile',
  );
  const kubelet = allOrNone(
    flags.kubeletCertificateAuthority,
    flags.kubeletClientCertificate,
    flags.kubeletClientKey,
    '--kubelet-certificate-authority, --kubelet-client-certificate and -key',
  );
  const { requestheaderClientCaFile: clientCaFile, proxyClientCertFile: certFile, proxyClientKeyFile: keyFile } = flags;
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new Error('--proxy-client-cert-file and --proxy-client-key-file go together');
  const { defaultNotReadyTolerationSeconds: notReady, defaultUnreachableTolerationSeconds: unreachable } = flags;
  return {
    ...sharedServerOptions(flags),
    etcdServers: split(flags.etcdServers),
    ...(etcdTls === undefined ? {} : { etcdTls }),
    bindAddress: flags.bindAddress,
    securePort: port(flags.securePort, '--secure-port'),
    advertiseAddress,
    tlsCertFile: flags.tlsCertFile,
    tlsPrivateKeyFile: flags.tlsPrivateKeyFile,
    clientCaFile: flags.clientCaFile,
    serviceAccountIssuer: flags.serviceAccountIssuer,
    serviceAccountSigningKeyFile: flags.serviceAccountSigningKeyFile,
    serviceAccountKeyFiles: flags.serviceAccountKeyFile,
    apiAudiences: split(flags.apiAudiences ?? ''),
    serviceClusterIpRange: flags.serviceClusterIpRange,
    ...(kubelet === undefined ? {} : { kubelet }),
    ...(certFile === undefined || keyFile === undefined ? {} : { proxyClient: { certFile, keyFile } }),
    ...(notReady === undefined
      ? {}
      : { defaultNotReadyTolerationSeconds: seconds(notReady, '--default-not-ready-toleration-seconds') }),
    ...(unreachable === undefined
      ? {}
      : { defaultUnreachableTolerationSeconds: seconds(unreachable, '--default-unreachable-toleration-seconds') }),
    ...(clientCaFile === undefined
      ? {}
      : { requestHeader: { clientCaFile, allowedNames: split(flags.requestheaderAllowedNames) } }),
  };
}

interface SchedulerFlags extends PartServerFlags {
  readonly kubeconfig: string;
  readonly config?: string;
}

function registerScheduler(program: Command): void {
  const command = program
    .command('scheduler')
    .description('run the scheduler alone, before any API server')
    .requiredOption('--kubeconfig <file>', 'how to reach the API server')
    .option('--config <file>', 'a KubeSchedulerConfiguration');
  addPartServerFlags(command, 10_259).action((flags: SchedulerFlags) =>
    runPart('scheduler', async (log, signal) => {
      const { runScheduler } = await import('../../scheduler/run-scheduler.ts');
      const { readElection } = await import('../../scheduler/election-config.ts');
      const config: { config?: unknown } =
        flags.config === undefined ? {} : { config: parseYaml(decodeText(await readFile(flags.config))) };
      const { isOn, ...terms } = readElection(config.config);
      await withClient(flags.kubeconfig, 'scheduler', async (client) => {
        const metrics = new MetricRegistry();
        const election = {
          client,
          ...terms,
          identity: identity(),
          onLeading: createLeaderMetrics(metrics, 'kube-scheduler'),
          clock: systemClock,
          log,
        };
        const lead = async (leading: AbortSignal): Promise<void> =>
          runScheduler({ client, log, metrics, ...config }, leading);
        const elected = async (stop: AbortSignal): Promise<void> => runLeaderElection(election, lead, stop);
        await runWithPartServer({ run: isOn ? elected : lead }, flags, { client, log, metrics }, signal);
      });
    }),
  );
}

/** What the API is called in every cluster, and its usual address. */
const API_NAMES = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
  '10.96.0.1',
];

interface ControllerManagerFlags extends PartServerFlags {
  readonly kubeconfig: string;
  readonly clusterSigningCertFile: string;
  readonly clusterSigningKeyFile: string;
  readonly clusterCidr: string;
  readonly apiName: string[];
  readonly useServiceAccountCredentials?: boolean;
  readonly controllers: string;
}

function registerControllerManager(program: Command): void {
  const command = program
    .command('controller-manager')
    .description('run the controllers alone, before any API server')
    .requiredOption('--kubeconfig <file>', 'how to reach the API server')
    .requiredOption('--cluster-signing-cert-file <file>', 'authority that signs boards, published to pods')
    .requiredOption('--cluster-signing-key-file <file>', 'its key')
    .option('--cluster-cidr <cidr>', 'addresses of pods', '10.244.0.0/16')
    .option('--api-name <names...>', 'names and addresses of the API, for which no board gets a certificate', API_NAMES)
    .option(
      '--controllers <names>',
      "which to run, by upstream's names: `*`, `name`, `-name`, separated by commas",
      '*',
    )
    .option('--use-service-account-credentials', 'each controller with the rights of its own service account');
  addPartServerFlags(command, 10_257).action((flags: ControllerManagerFlags) =>
    runPart('controller-manager', async (log, signal) => {
      const { runControllers } = await import('../../controller/run-controllers.ts');
      const [certPem, keyPem] = await Promise.all([
        readFile(flags.clusterSigningCertFile, 'utf8'),
        readFile(flags.clusterSigningKeyFile, 'utf8'),
      ]);
      await withClient(flags.kubeconfig, 'controller-manager', async (client) => {
        const { clusterCidr } = flags;
        const metrics = new MetricRegistry();
        const own = {
          client,
          metrics,
          identity: identity(),
          authority: { certPem, keyPem },
          apiNames: new Set(flags.apiName),
          clusterCidr,
          controllers: split(flags.controllers),
        };
        const accounts = await serviceAccountClients(flags.kubeconfig, client);
        const clientOf = flags.useServiceAccountCredentials === true ? { clientOf: accounts.of } : {};
        const controllers = { ...own, ...clientOf, clock: systemClock, log };
        const part = { run: async (stop: AbortSignal) => runControllers(controllers, stop) };
        await runWithPartServer(part, flags, { client, log, metrics }, signal).finally(accounts.close);
      });
    }),
  );
}

function registerProxy(program: Command): void {
  program
    .command('proxy')
    .description('run the service proxy alone, before any API server')
    .requiredOption('--kubeconfig <file>', 'how to reach the API server')
    .option('--hostname-override <name>', 'name of the Node', hostname().toLowerCase())
    .option('--cluster-cidr <cidr>', 'addresses of pods', '10.244.0.0/16')
    .action((flags: { kubeconfig: string; hostnameOverride: string; clusterCidr: string }) =>
      runPart('proxy', async (log, signal) => {
        const { runProxy } = await import('../../proxy/run-proxy.ts');
        const own = await findOwnAddress();
        await withClient(flags.kubeconfig, 'proxy', async (client) => {
          const informers = createInformerSet(client, { clock: systemClock, log });
          const proxy = {
            services: informers.of(services),
            endpointSlices: informers.of(endpointSlices),
            nodes: informers.of(nodes),
            serviceCidrs: informers.of(serviceCidrs),
            nodeName: flags.hostnameOverride,
            nodeAddresses: own === undefined ? [] : [own.address],
            clusterCidr: flags.clusterCidr,
            log,
          };
          await runTogether([informers, { run: async (stop) => runProxy(proxy, stop) }], signal);
        });
      }),
    );
}

/** A name for this process among the candidates for a lease. */
function identity(): string {
  return `${hostname()}_${randomBytes(8).toString('hex')}`;
}
