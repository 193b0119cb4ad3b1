import type {
  APIService,
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhookConfiguration,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../objects.ts';

/** The port of webhooks and aggregated API servers that are reached through a Service. */
const HTTPS_PORT = 443;
/** Seconds that a webhook has to answer, unless it says otherwise. */
const TIMEOUT_SECONDS = 10;

/** Fills in a ValidatingWebhookConfiguration (pkg/apis/admissionregistration/v1/defaults.go). */
export function defaultValidatingWebhooks({ webhooks }: ValidatingWebhookConfiguration): void {
  for (const webhook of webhooks ?? []) defaultWebhook(webhook);
}

/** Fills in a MutatingWebhookConfiguration. */
export function defaultMutatingWebhooks({ webhooks }: MutatingWebhookConfiguration): void {
  for (const webhook of webhooks ?? []) {
    defaultWebhook(webhook);
    webhook.reinvocationPolicy ??= 'Never';
  }
}

/** Fills in a ValidatingAdmissionPolicy. */
export function defaultValidatingPolicy(policy: ValidatingAdmissionPolicy): void {
  policy.status ??= {};
  if (policy.spec === undefined) return;
  policy.spec.failurePolicy ??= 'Fail';
  defaultMatch(policy.spec.matchConstraints);
}

/** Fills in a MutatingAdmissionPolicy. */
export function defaultMutatingPolicy({ spec }: MutatingAdmissionPolicy): void {
  if (spec === undefined) return;
  spec.failurePolicy ??= 'Fail';
  defaultMatch(spec.matchConstraints);
}

/** Fills in the binding of an admission policy, of either sort. */
export function defaultPolicyBinding({
  spec,
}: ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding): void {
  defaultMatch(spec?.matchResources);
}

/** Fills in an APIService. */
export function defaultApiService(service: APIService): void {
  service.status ??= {};
  if (service.spec?.service !== undefined) service.spec.service.port ??= HTTPS_PORT;
}

function defaultWebhook(webhook: ValidatingWebhook): void {
  webhook.failurePolicy ??= 'Fail';
  defaultSelection(webhook);
  webhook.timeoutSeconds ??= TIMEOUT_SECONDS;
  for (const rule of webhook.rules ?? []) rule.scope ??= '*';
  if (webhook.clientConfig?.service !== undefined) webhook.clientConfig.service.port ??= HTTPS_PORT;
}

function defaultMatch(match: MatchResources | undefined): void {
  if (match === undefined) return;
  defaultSelection(match);
  for (const rule of [...(match.resourceRules ?? []), ...(match.excludeResourceRules ?? [])]) rule.scope ??= '*';
}

function defaultSelection(match: Pick<MatchResources, 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>): void {
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
}
