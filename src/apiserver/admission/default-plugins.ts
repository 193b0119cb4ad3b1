import type { Clock } from '../../process/clock.ts';
import type { Authorization } from '../authorization/create-authorizer.ts';
import { AdmissionChain } from './admission.ts';
import {
  certificateApproval,
  certificateSigning,
  certificateSubjectRestriction,
  podCertificateSigning,
  trustBundleAttest,
} from './certificates.ts';
import { claimStatusRights } from './claim-status.ts';
import { defaultIngressClass } from './default-ingress-class.ts';
import { defaultTolerationSeconds, type TolerationDefaults } from './default-toleration-seconds.ts';
import { identityMap } from './identity-map.ts';
import { imagePolicy } from './image-policy.ts';
import { limitRanger } from './limit-ranger.ts';
import { namespaceLifecycle } from './namespace-lifecycle.ts';
import { nodeRestriction } from './node-restriction.ts';
import { podSecurity } from './pod-security.ts';
import { mutatingPolicies, validatingPolicies } from './policy/policy-plugins.ts';
import { podSecurityLabels } from './pod-security-namespace.ts';
import { priority } from './priority.ts';
import { rbacEscalation } from './rbac-escalation.ts';
import type { AdmissionSettings } from './read-admission.ts';
import { resourceQuota } from './resource-quota.ts';
import { runtimeClass } from './runtime-class.ts';
import { serviceAccount } from './service-account.ts';
import { claimResize, defaultStorageClass, storageObjectInUseProtection } from './storage.ts';
import { taintNodesByCondition } from './taint-nodes.ts';
import { mutatingWebhooks, validatingWebhooks } from './webhook/webhook-plugins.ts';
import { WebhookMetrics } from './webhook/webhook-metrics.ts';
import { WebhookClient } from '../webhook/webhook-client.ts';

interface AdmissionOptions {
  readonly authorization: Authorization;
  readonly clock: Clock;
  readonly tolerations?: Partial<TolerationDefaults>;
  readonly metrics?: WebhookMetrics;
  readonly settings?: AdmissionSettings;
}

/** The plugins that are on, in upstream's order (pkg/kubeapiserver/options/plugins.go). */
export function createAdmission(options: AdmissionOptions): AdmissionChain {
  const { authorization, clock, tolerations, metrics = new WebhookMetrics(), settings = {} } = options;
  const { authorizer } = authorization;
  const webhooks = { client: new WebhookClient(), authorizer, metrics };
  return new AdmissionChain([
    namespaceLifecycle,
    limitRanger,
    serviceAccount(clock),
    nodeRestriction(authorizer),
    taintNodesByCondition,
    podSecurity(settings.podSecurity),
    podSecurityLabels,
    priority,
    defaultTolerationSeconds(tolerations),
    defaultStorageClass,
    storageObjectInUseProtection,
    claimResize,
    runtimeClass,
    certificateApproval(authorizer),
    certificateSigning(authorizer),
    podCertificateSigning(authorizer),
    trustBundleAttest(authorizer),
    certificateSubjectRestriction,
    claimStatusRights(authorizer),
    defaultIngressClass,
    identityMap(authorizer),
    rbacEscalation(authorization),
    mutatingPolicies(authorizer),
    mutatingWebhooks(webhooks),
    validatingPolicies(authorizer),
    validatingWebhooks(webhooks),
    ...(settings.imagePolicy === undefined ? [] : [imagePolicy(settings.imagePolicy)]),
    // This comes last: what another plugin refuses must not have been counted.
    resourceQuota(clock),
  ]);
}
