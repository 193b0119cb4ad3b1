import type { Authorization } from '../authorization/create-authorizer.ts';
import type { TokenAuthenticator } from '../authentication/bearer-authenticator.ts';
import type { TokenSigner } from '../authentication/token-signer.ts';
import type { Strategy } from '../registry/strategy.ts';
import {
  localAccessReview,
  selfAccessReview,
  selfRulesReview,
  selfSubjectReview,
  subjectAccessReview,
} from '../review/access-review.ts';
import { tokenReview } from '../review/token-review.ts';
import { definitionStrategy } from '../custom/definition-strategy.ts';
import { cronJobStrategy, jobStrategy } from './batch-strategies.ts';
import { certificateRequestStrategy } from './certificate-request-strategy.ts';
import {
  bindingsStrategy,
  configMapStrategy,
  endpointSliceStrategy,
  endpointsStrategy,
  eventStrategy,
  leaseStrategy,
  nodeStrategy,
  secretStrategy,
  serviceAccountStrategy,
} from './core-strategies.ts';
import {
  deviceClassStrategy,
  deviceTaintRuleStrategy,
  resourceClaimStrategy,
  resourceClaimTemplateStrategy,
  resourceSliceStrategy,
} from './device-strategies.ts';
import { namespaceStrategy } from './namespace-strategy.ts';
import {
  ingressClassStrategy,
  ingressStrategy,
  ipAddressStrategy,
  networkPolicyStrategy,
  serviceCidrStrategy,
} from './networking-strategies.ts';
import { podCertificateStrategy } from './pod-certificate-strategy.ts';
import { podStrategy } from './pod-strategy.ts';
import {
  autoscalerStrategy,
  disruptionBudgetStrategy,
  limitRangeStrategy,
  priorityClassStrategy,
  quotaStrategy,
  runtimeClassStrategy,
} from './policy-strategies.ts';
import { bindingStrategy, roleStrategy } from './rbac-strategies.ts';
import {
  apiServiceStrategy,
  flowSchemaStrategy,
  POLICY_STRATEGIES,
  priorityLevelStrategy,
  storageMigrationStrategy,
  webhookConfigurationStrategy,
} from './server-strategies.ts';
import type { ServiceAllocators } from './service-allocation.ts';
import { serviceStrategy } from './service-strategy.ts';
import { claimStrategy, persistentVolumeStrategy, storageClassStrategy, CSI_STRATEGIES } from './storage-strategies.ts';
import { tokenSubresource } from './token-request.ts';
import { trustBundleStrategy } from './trust-bundle-strategy.ts';
import {
  controllerRevisionStrategy,
  daemonSetStrategy,
  deploymentStrategy,
  podTemplateStrategy,
  replicaSetStrategy,
  replicationControllerStrategy,
  statefulSetStrategy,
} from './workload-strategies.ts';

interface StrategyParts {
  readonly allocators: ServiceAllocators;
  readonly signer: TokenSigner;
  /** Audiences of this API server. */
  readonly audiences: readonly string[];
  /** Asked only once requests come, so it may be made after the strategies. */
  readonly tokens: () => TokenAuthenticator;
  readonly authorization: Authorization;
}

/** What is special about kinds, by qualified resource. A kind without an entry is generic. */
export function createStrategies(parts: StrategyParts): ReadonlyMap<string, Strategy> {
  const { allocators, signer, audiences, tokens, authorization } = parts;
  const rbac = (plural: string): string => `${plural}.rbac.authorization.k8s.io`;
  const reviews = (plural: string): string => `${plural}.authorization.k8s.io`;
  return new Map<string, Strategy>([
    ['bindings', bindingsStrategy],
    ['configmaps', configMapStrategy],
    ['endpoints', endpointsStrategy],
    ['events', eventStrategy],
    ['events.events.k8s.io', eventStrategy],
    ['limitranges', limitRangeStrategy],
    ['namespaces', namespaceStrategy],
    ['nodes', nodeStrategy],
    ['persistentvolumeclaims', claimStrategy],
    ['persistentvolumes', persistentVolumeStrategy],
    ['pods', podStrategy],
    ['podtemplates', podTemplateStrategy],
    ['replicationcontrollers', replicationControllerStrategy],
    ['resourcequotas', quotaStrategy],
    ['secrets', secretStrategy],
    [
      'serviceaccounts',
      { ...serviceAccountStrategy, subresources: { token: tokenSubresource({ signer, audiences }) } },
    ],
    ['services', serviceStrategy(allocators)],
    ['controllerrevisions.apps', controllerRevisionStrategy],
    ['daemonsets.apps', daemonSetStrategy],
    ['deployments.apps', deploymentStrategy],
    ['replicasets.apps', replicaSetStrategy],
    ['cronjobs.batch', cronJobStrategy],
    ['jobs.batch', jobStrategy],
    ['statefulsets.apps', statefulSetStrategy],
    ['mutatingwebhookconfigurations.admissionregistration.k8s.io', webhookConfigurationStrategy],
    ['validatingwebhookconfigurations.admissionregistration.k8s.io', webhookConfigurationStrategy],
    ...POLICY_STRATEGIES.map(([plural, strategy]) => [`${plural}.admissionregistration.k8s.io`, strategy] as const),
    ['apiservices.apiregistration.k8s.io', apiServiceStrategy],
    ['horizontalpodautoscalers.autoscaling', autoscalerStrategy],
    ['certificatesigningrequests.certificates.k8s.io', certificateRequestStrategy],
    ['clustertrustbundles.certificates.k8s.io', trustBundleStrategy],
    ['podcertificaterequests.certificates.k8s.io', podCertificateStrategy],
    ['customresourcedefinitions.apiextensions.k8s.io', definitionStrategy],
    ['leases.coordination.k8s.io', leaseStrategy],
    ['endpointslices.discovery.k8s.io', endpointSliceStrategy],
    ['storageclasses.storage.k8s.io', storageClassStrategy],
    ...Object.entries(CSI_STRATEGIES).map(([plural, strategy]) => [`${plural}.storage.k8s.io`, strategy] as const),
    ['storageversionmigrations.storagemigration.k8s.io', storageMigrationStrategy],
    ['flowschemas.flowcontrol.apiserver.k8s.io', flowSchemaStrategy],
    ['prioritylevelconfigurations.flowcontrol.apiserver.k8s.io', priorityLevelStrategy],
    ['ingresses.networking.k8s.io', ingressStrategy],
    ['ingressclasses.networking.k8s.io', ingressClassStrategy],
    ['ipaddresses.networking.k8s.io', ipAddressStrategy],
    ['networkpolicies.networking.k8s.io', networkPolicyStrategy],
    ['servicecidrs.networking.k8s.io', serviceCidrStrategy],
    ['runtimeclasses.node.k8s.io', runtimeClassStrategy],
    ['poddisruptionbudgets.policy', disruptionBudgetStrategy],
    ['deviceclasses.resource.k8s.io', deviceClassStrategy],
    ['devicetaintrules.resource.k8s.io', deviceTaintRuleStrategy],
    ['resourceclaims.resource.k8s.io', resourceClaimStrategy],
    ['resourceclaimtemplates.resource.k8s.io', resourceClaimTemplateStrategy],
    ['resourceslices.resource.k8s.io', resourceSliceStrategy],
    ['priorityclasses.scheduling.k8s.io', priorityClassStrategy],
    [rbac('clusterroles'), roleStrategy(false)],
    [rbac('clusterrolebindings'), bindingStrategy(false)],
    [rbac('roles'), roleStrategy(true)],
    [rbac('rolebindings'), bindingStrategy(true)],
    ['tokenreviews.authentication.k8s.io', tokenReview(tokens, audiences)],
    ['selfsubjectreviews.authentication.k8s.io', selfSubjectReview],
    [reviews('subjectaccessreviews'), subjectAccessReview(authorization.authorizer)],
    [reviews('localsubjectaccessreviews'), localAccessReview(authorization.authorizer)],
    [reviews('selfsubjectaccessreviews'), selfAccessReview(authorization.authorizer)],
    [reviews('selfsubjectrulesreviews'), selfRulesReview(authorization)],
  ]);
}
