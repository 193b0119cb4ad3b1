import type { MetricRegistry } from '../process/metrics.ts';
import type { AdmissionPlugin } from './admission/admission.ts';
import type { TokenWebhook } from './authentication/webhook-authenticator.ts';
import type { AuditLogOptions } from './audit/audit-log.ts';
import type { AuditWebhookOptions } from './audit/audit-webhook.ts';
import type { OutsideTokens } from './authentication/outside-tokens.ts';
import type { Authorizer } from './authorization/authorizer.ts';
import type { ReadServer } from './authorization/configuration.ts';
import type { AuthorizationModes } from './authorization/read-authorizers.ts';
import type { ConnectHandlers } from './connect.ts';
import type { ServerLimits } from './server-limits.ts';

/** Settings of the API server; the names are those of kube-apiserver's flags. */
export interface ApiServerOptions {
  /** `https://127.0.0.1:2379`; the first is preferred. */
  readonly etcdServers: readonly string[];
  /** Present: the store's other members are found by asking it, and used when none of `etcdServers` serves. */
  readonly etcdMembers?: {
    /** Where the member behind `etcdServers` serves the others' clients. */
    readonly ownUrl: string;
    /** Gets the other API servers, to remember them for the next start. */
    readonly onChange: (urls: readonly string[]) => void;
  };
  /** Absent with plain `http://` servers, in tests. */
  readonly etcdTls?: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
  /** Absent: nothing is encrypted in the store. */
  readonly encryption?: {
    /** Key of the cluster's authority: Secrets are encrypted with keys that it guards. */
    readonly clusterKeyFile?: string;
    /** Upstream's EncryptionConfiguration; what it names is encrypted as it says. */
    readonly providerConfigFile?: string;
  };
  /** Absent: no request is written down. */
  readonly audit?: {
    readonly policyFile: string;
    readonly log?: AuditLogOptions;
    readonly webhook?: AuditWebhookOptions;
  };
  /** Tokens that others than the cluster have made. */
  readonly outsideTokens?: OutsideTokens;
  readonly bindAddress: string;
  readonly securePort: number;
  readonly tlsCertFile: string;
  readonly tlsPrivateKeyFile: string;
  readonly clientCaFile: string;
  /** Whether a Node's expired certificate may ask for a new one; see authentication/expired-boards.ts. */
  readonly renewsExpiredBoards?: boolean;
  readonly serviceAccountIssuer: string;
  readonly serviceAccountSigningKeyFile: string;
  /** Further keys whose tokens are believed; the signing key's own always is. */
  readonly serviceAccountKeyFiles: readonly string[];
  /** Audiences of the API server; empty: the issuer. */
  readonly apiAudiences: readonly string[];
  /** Identity towards kubelets, and the CA that their serving certificates come from. */
  readonly kubelet?: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
  /** Asked about tokens that nobody here knows. */
  readonly tokenWebhook?: TokenWebhook;
  /** Default: Node, then RBAC. */
  readonly authorization?: AuthorizationModes;
  /** AdmissionConfiguration: settings of plugins. */
  readonly admission?: { readonly file: string; readonly readServer: ReadServer };
  /** Identity towards the servers behind APIServices: they believe what it says about who asks. */
  readonly proxyClient?: { readonly certFile: string; readonly keyFile: string };
  readonly requestHeader?: { readonly clientCaFile: string; readonly allowedNames: readonly string[] };
  /** Address under which the other boards reach this server; published in the `kubernetes` Service. */
  readonly advertiseAddress: string;
  readonly serviceClusterIpRange: string;
  /** Default 30000-32767. */
  readonly serviceNodePortRange?: { readonly first: number; readonly last: number };
  /** How long pods bear with a node that is not ready, or silent; default-toleration-seconds.ts has the defaults. */
  readonly defaultNotReadyTolerationSeconds?: number;
  readonly defaultUnreachableTolerationSeconds?: number;
  /** Limits in place of those of a board. */
  readonly limits?: Partial<ServerLimits>;
  /** In the place of Node and RBAC: for tests. */
  readonly authorizer?: Authorizer;
  /** In the place of the built-in plugins: for tests. */
  readonly admissionPlugins?: readonly AdmissionPlugin[];
  /** In addition to the built-in handlers of exec, log and so on. */
  readonly connectHandlers?: ConnectHandlers;
  /** What other parts of this process count, to be shown at /metrics too. */
  readonly moreMetrics?: MetricRegistry;
  /** Called with the port once requests are taken. */
  readonly onListening?: (port: number) => void;
}
