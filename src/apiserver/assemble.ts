import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { parseServiceRanges } from '../api/service-range.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import type { Auditor } from './audit/auditor.ts';
import { AdmissionChain } from './admission/admission.ts';
import type { TolerationDefaults } from './admission/default-toleration-seconds.ts';
import { createAdmission } from './admission/default-plugins.ts';
import { type AdmissionSettings, readAdmission } from './admission/read-admission.ts';
import { WebhookMetrics } from './admission/webhook/webhook-metrics.ts';
import { Aggregator, type AggregatedVersion } from './aggregation/aggregator.ts';
import { ApiServices } from './aggregation/api-services.ts';
import { Backends, type ProxyTls } from './aggregation/backend.ts';
import type { Authenticator } from './authentication/authenticator.ts';
import type { TokenAuthenticator } from './authentication/bearer-authenticator.ts';
import { createAuthenticator } from './authentication/create-authenticator.ts';
import { impersonate } from './authentication/impersonation.ts';
import { outsideTokens } from './authentication/outside-tokens.ts';
import { createAuthorization, type Authorization } from './authorization/create-authorizer.ts';
import { readAuthorizers } from './authorization/read-authorizers.ts';
import type { ConnectHandlers } from './connect.ts';
import { Definitions } from './custom/definitions.ts';
import { Discovery } from './discovery/discovery.ts';
import { FlowControl } from './flow-control/flow-control.ts';
import { Health, type HealthCheck } from './health.ts';
import { readIdentity, type Identity } from './identity.ts';
import { RequestMetrics } from './metrics.ts';
import { NonResource } from './non-resource.ts';
import { OpenApi } from './openapi/open-api.ts';
import type { ApiServerOptions } from './options.ts';
import { Pipeline } from './pipeline.ts';
import { Registry } from './registry/registry.ts';
import type { Storage } from './storage/storage.ts';
import { builtInKinds } from './strategies/built-in-kinds.ts';
import { ClusterIpAllocator } from './strategies/cluster-ip-allocator.ts';
import { NodePortAllocator } from './strategies/node-port-allocator.ts';
import type { ServiceAllocators } from './strategies/service-allocation.ts';
import { createStrategies } from './strategies/strategies.ts';
import { createConnectHandlers } from './tunnel/connect-handlers.ts';
import type { KubeletTls } from './tunnel/open-request.ts';
import { NodeUsageReader } from './usage/node-usage.ts';
import { ResourceMetrics } from './usage/resource-metrics.ts';

const DEFAULT_PORTS = { first: 30_000, last: 32_767 };

interface Outside {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly log: Log;
  /** Beside that of the store. */
  readonly checks: readonly HealthCheck[];
  readonly auditor?: Auditor;
}

/** The parts of an API server, put together; nothing runs yet but what a first request starts. */
export interface Assembled {
  readonly registry: Registry;
  readonly authorization: Authorization;
  readonly allocators: ServiceAllocators;
  readonly pipeline: Pipeline;
  readonly flowControl: FlowControl;
  readonly definitions: Definitions;
  readonly aggregator: Aggregator;
}

/** Puts an API server together. @throws Error for wrong settings and files */
export async function assemble(options: ApiServerOptions, outside: Outside): Promise<Assembled> {
  const { storage, clock, log } = outside;
  const nowMs = (): number => clock.nowMs();
  const identity = await readIdentity(options, nowMs);
  const authorization = createAuthorization(
    options.authorization && (await readAuthorizers(options.authorization, log)),
  );
  const allocators = {
    addresses: new ClusterIpAllocator(storage, nowMs),
    ranges: parseServiceRanges(options.serviceClusterIpRange),
    ports: new NodePortAllocator(storage, options.serviceNodePortRange ?? DEFAULT_PORTS),
  };
  // A circle: strategies review tokens, verifying a token reads the registry, and the registry is made from the strategies.
  const later: { tokens?: TokenAuthenticator } = {};
  const tokens = (): TokenAuthenticator => {
    if (later.tokens === undefined) throw new Error('asked for before the server was put together');
    return later.tokens;
  };
  const { signer, audiences } = identity;
  const webhookMetrics = new WebhookMetrics();
  const registry = new Registry({
    storage,
    kinds: builtInKinds(createStrategies({ allocators, signer, audiences, authorization, tokens })),
    admission:
      options.admissionPlugins === undefined
        ? createAdmission({
            authorization,
            clock,
            tolerations: tolerationsOf(options),
            metrics: webhookMetrics,
            settings: await admissionSettings(options),
          })
        : new AdmissionChain(options.admissionPlugins),
    clock,
    log,
  });
  const requestHeader = await readRequestHeader(options);
  // A wrong file should not wait for the first question.
  await options.tokenWebhook?.read();
  const tokenWebhook = options.tokenWebhook === undefined ? {} : { tokenWebhook: options.tokenWebhook };
  const others = await outsideTokens(options.outsideTokens ?? {}, { nowMs, log });
  const made = createAuthenticator({
    registry,
    signer,
    audiences,
    nowMs,
    outside: others,
    expiredBoardsCaPem: options.renewsExpiredBoards === true ? await readFile(options.clientCaFile, 'utf8') : undefined,
    ...requestHeader,
    ...tokenWebhook,
  });
  later.tokens = made.tokens;
  const definitions = new Definitions(registry);
  const aggregator = new Aggregator(
    new ApiServices(),
    new Backends(registry, () => proxyTlsOf(options)),
    resourceMetricsOf(options, registry, clock),
  );
  const flowControl = new FlowControl(({ group, version, resource }) => {
    const prefix = registry.kinds.byPath(group, version, resource)?.storagePrefix;
    return prefix === undefined ? 0 : registry.caches.sizeOf(`/registry/${prefix}/`);
  });
  const { authenticator } = made;
  const parts = {
    registry,
    authorization,
    identity,
    authenticator,
    definitions,
    aggregator,
    flowControl,
    webhookMetrics,
  };
  const pipeline = createPipeline(options, outside, parts);
  return { registry, authorization, allocators, definitions, aggregator, flowControl, pipeline };
}

async function admissionSettings({ admission }: ApiServerOptions): Promise<AdmissionSettings> {
  return admission === undefined ? {} : readAdmission(admission.file, admission.readServer);
}

function tolerationsOf({
  defaultNotReadyTolerationSeconds: notReadySeconds,
  defaultUnreachableTolerationSeconds: unreachableSeconds,
}: ApiServerOptions): Partial<TolerationDefaults> {
  return {
    ...(notReadySeconds === undefined ? {} : { notReadySeconds }),
    ...(unreachableSeconds === undefined ? {} : { unreachableSeconds }),
  };
}

interface PipelineParts {
  readonly registry: Registry;
  readonly authorization: Authorization;
  readonly identity: Identity;
  readonly authenticator: Authenticator;
  readonly definitions: Definitions;
  readonly aggregator: Aggregator;
  readonly flowControl: FlowControl;
  readonly webhookMetrics: WebhookMetrics;
}

function createPipeline(options: ApiServerOptions, outside: Outside, parts: PipelineParts): Pipeline {
  const { storage, checks, log, auditor } = outside;
  const { registry, authorization, identity, authenticator, definitions, aggregator } = parts;
  const { kinds } = registry;
  const authorizer = options.authorizer ?? authorization.authorizer;
  const metrics = new RequestMetrics(kinds, [
    parts.webhookMetrics.registry,
    ...(options.moreMetrics === undefined ? [] : [options.moreMetrics]),
  ]);
  metrics.watchCaches(registry.caches);
  const store: HealthCheck = {
    name: 'etcd',
    isLiveness: false,
    check: async (signal) => {
      await storage.currentRevision(signal);
    },
  };
  const remotes = (): readonly AggregatedVersion[] => aggregator.versions();
  const nonResource = new NonResource({
    discovery: new Discovery(kinds, `${options.advertiseAddress}:${options.securePort}`, remotes),
    openApi: new OpenApi(kinds, aggregator),
    health: new Health([store, ...checks]),
    metrics,
    documents: identity.documents,
  });
  return new Pipeline({
    flowControl: parts.flowControl,
    ...(auditor === undefined ? {} : { auditor }),
    api: { registry, definitions, connectHandlers: connectHandlersOf(options) },
    authenticator,
    authorizer,
    aggregator,
    nonResource: (exchange) => nonResource.handle(exchange),
    impersonate: (exchange, signal) => impersonate(exchange.user, exchange.request.rawHeaders, authorizer, signal),
    metrics,
    log,
  });
}

/** Streams to kubelets; without an identity towards them there are none but those given. */
function connectHandlersOf({ kubelet, connectHandlers = new Map() }: ApiServerOptions): ConnectHandlers {
  return kubelet === undefined
    ? connectHandlers
    : new Map([...createConnectHandlers(() => kubeletTlsOf(kubelet)), ...connectHandlers]);
}

function resourceMetricsOf(
  { kubelet }: ApiServerOptions,
  registry: Registry,
  clock: Clock,
): ResourceMetrics | undefined {
  if (kubelet === undefined) return undefined;
  const usage = new NodeUsageReader(registry, () => kubeletTlsOf(kubelet), clock);
  return new ResourceMetrics({ registry, usage, clock });
}

function kubeletTlsOf({ caFile, certFile, keyFile }: NonNullable<ApiServerOptions['kubelet']>): KubeletTls {
  return {
    ca: readFileSync(caFile, 'utf8'),
    cert: readFileSync(certFile, 'utf8'),
    key: readFileSync(keyFile, 'utf8'),
  };
}

function proxyTlsOf({ proxyClient }: ApiServerOptions): ProxyTls | undefined {
  if (proxyClient === undefined) return undefined;
  const { certFile, keyFile } = proxyClient;
  return { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8') };
}

async function readRequestHeader({
  requestHeader,
}: ApiServerOptions): Promise<{ requestHeader?: { caPem: string; allowedNames: readonly string[] } }> {
  if (requestHeader === undefined) return {};
  const { clientCaFile, allowedNames } = requestHeader;
  return { requestHeader: { caPem: await readFile(clientCaFile, 'utf8'), allowedNames } };
}
