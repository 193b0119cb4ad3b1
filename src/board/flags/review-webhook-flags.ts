import type { Command } from 'commander';
import { parseDurationMs } from '../../api/time.ts';
import type { AuthorizationModes } from '../../apiserver/authorization/read-authorizers.ts';
import type { ApiServerOptions } from '../../apiserver/options.ts';
import type { ReviewWebhook } from '../../apiserver/webhook/review-webhook.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { split } from './flag-values.ts';

/** kube-apiserver's flags for servers that are asked who somebody is, and what they may do. */
export interface ReviewWebhookFlags {
  readonly authenticationTokenWebhookConfigFile?: string;
  readonly authenticationTokenWebhookVersion: string;
  readonly authenticationTokenWebhookCacheTtl: string;
  readonly authorizationMode: string;
  readonly authorizationPolicyFile?: string;
  readonly authorizationConfig?: string;
  readonly admissionControlConfigFile?: string;
  readonly authorizationWebhookConfigFile?: string;
  readonly authorizationWebhookVersion: string;
  readonly authorizationWebhookCacheAuthorizedTtl: string;
  readonly authorizationWebhookCacheUnauthorizedTtl: string;
}

type Modes = AuthorizationModes['modes'];

const MODES: Modes = ['Node', 'RBAC', 'ABAC', 'Webhook'];
const DEFAULT_MODES = 'Node,RBAC';

/** Adds them to a command, with upstream's defaults. */
export function addReviewWebhookFlags(command: Command): Command {
  return command
    .option('--authentication-token-webhook-config-file <file>', 'kubeconfig of a server that knows more tokens')
    .option('--authentication-token-webhook-version <version>', 'of its TokenReviews', 'v1beta1')
    .option('--authentication-token-webhook-cache-ttl <duration>', 'how long its answers are good for', '2m0s')
    .option('--authorization-mode <modes>', 'who decides, in this order: Node, RBAC, ABAC, Webhook', DEFAULT_MODES)
    .option('--authorization-policy-file <file>', 'policies of the mode ABAC, one a line')
    .option('--authorization-config <file>', 'AuthorizationConfiguration: who decides, in the place of these flags')
    .option('--admission-control-config-file <file>', 'AdmissionConfiguration: PodSecurity, ImagePolicyWebhook')
    .option('--authorization-webhook-config-file <file>', 'kubeconfig of the server of the mode Webhook')
    .option('--authorization-webhook-version <version>', 'of its SubjectAccessReviews', 'v1beta1')
    .option('--authorization-webhook-cache-authorized-ttl <duration>', 'how long a yes is good for', '5m0s')
    .option('--authorization-webhook-cache-unauthorized-ttl <duration>', 'how long a no is good for', '30s');
}

/** What they come to. @throws Error for values that cannot be */
export function reviewWebhookOptions(
  flags: ReviewWebhookFlags,
): Pick<ApiServerOptions, 'tokenWebhook' | 'authorization' | 'admission'> {
  const { authenticationTokenWebhookConfigFile: tokenFile, authorizationWebhookConfigFile: accessFile } = flags;
  const modes = modesOf(flags.authorizationMode);
  const { authorizationPolicyFile: policyFile, authorizationConfig: file } = flags;
  if (file !== undefined && (flags.authorizationMode !== DEFAULT_MODES || accessFile !== undefined))
    throw new Error('--authorization-config stands in the place of --authorization-mode and --authorization-webhook-…');
  if (file === undefined && modes.includes('ABAC') !== (policyFile !== undefined))
    throw new Error('--authorization-mode=ABAC and --authorization-policy-file go together');
  if (modes.includes('Webhook') !== (accessFile !== undefined))
    throw new Error('--authorization-mode=Webhook and --authorization-webhook-config-file go together');
  const ttlMs = duration(flags.authenticationTokenWebhookCacheTtl, '--authentication-token-webhook-cache-ttl');
  const allowedTtlMs = duration(
    flags.authorizationWebhookCacheAuthorizedTtl,
    '--authorization-webhook-cache-authorized-ttl',
  );
  const otherTtlMs = duration(
    flags.authorizationWebhookCacheUnauthorizedTtl,
    '--authorization-webhook-cache-unauthorized-ttl',
  );
  const webhook = accessFile && {
    ...webhookOf(accessFile, flags.authorizationWebhookVersion),
    allowedTtlMs,
    otherTtlMs,
  };
  const { admissionControlConfigFile: admissionFile } = flags;
  return {
    ...(admissionFile === undefined ? {} : { admission: { file: admissionFile, readServer } }),
    authorization: {
      modes,
      ...(webhook ? { webhook } : {}),
      ...(policyFile === undefined ? {} : { policyFile }),
      ...(file === undefined ? {} : { configuration: { file, readServer } }),
    },
    ...(tokenFile === undefined
      ? {}
      : { tokenWebhook: { ...webhookOf(tokenFile, flags.authenticationTokenWebhookVersion), ttlMs } }),
  };
}

function modesOf(text: string): Modes {
  return split(text).map((name) => {
    const mode = MODES.find((one) => one === name);
    if (mode === undefined) throw new Error(`--authorization-mode must be of ${MODES.join(', ')}: got '${name}'`);
    return mode;
  });
}

function webhookOf(file: string, version: string): ReviewWebhook {
  if (version !== 'v1' && version !== 'v1beta1')
    throw new Error(`webhooks take reviews of v1 or v1beta1: got '${version}'`);
  return { version, read: readServer(file) };
}

/** Finds the server that a kubeconfig speaks of, and who we are to it. */
export function readServer(file: string): ReviewWebhook['read'] {
  return async () => {
    const { servers, load } = await loadKubeconfig(file);
    return { url: servers[0] ?? '', identity: await load() };
  };
}

/** @throws Error for anything but a duration */
export function duration(text: string, flag: string): number {
  const ms = parseDurationMs(text);
  if (ms === null) throw new Error(`${flag} must be a duration as 2m0s: got '${text}'`);
  return ms;
}
