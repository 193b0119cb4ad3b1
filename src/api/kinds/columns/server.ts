import { conditionOf } from '../../condition.ts';
import type {
  APIService,
  FlowSchema,
  MutatingAdmissionPolicy,
  PriorityLevelConfiguration,
  StorageVersionMigration,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../../objects.ts';
import { AGE, column, formatLabelSelector, NAME } from './column.ts';
import { type Column, qualifiedResource } from '../kind.ts';

/** Kinds by which the API server itself is set up. */

export const API_SERVICE_COLUMNS: readonly Column[] = [
  NAME,
  column<APIService>('Service', 'The Service that answers.', ({ spec }) =>
    spec?.service === undefined ? 'Local' : `${spec.service.namespace}/${spec.service.name}`,
  ),
  column<APIService>('Available', 'Whether it answers.', (service) => {
    const available = conditionOf(service, 'Available');
    if (available === undefined) return 'Unknown';
    return available.status === 'True' ? 'True' : `${available.status} (${available.reason ?? ''})`;
  }),
  AGE,
];

export const WEBHOOK_COLUMNS: readonly Column[] = [
  NAME,
  column<ValidatingWebhookConfiguration>(
    'Webhooks',
    'How many webhooks are called.',
    ({ webhooks }) => (webhooks ?? []).length,
    'integer',
  ),
  AGE,
];

const PARAM_KIND = column<ValidatingAdmissionPolicy>('ParamKind', 'The kind of its parameters.', ({ spec }) =>
  spec?.paramKind === undefined ? '<unset>' : `${spec.paramKind.apiVersion}/${spec.paramKind.kind}`,
);

export const VALIDATING_POLICY_COLUMNS: readonly Column[] = [
  NAME,
  column<ValidatingAdmissionPolicy>(
    'Validations',
    'How many rules it has.',
    ({ spec }) => (spec?.validations ?? []).length,
    'integer',
  ),
  PARAM_KIND,
  AGE,
];

export const MUTATING_POLICY_COLUMNS: readonly Column[] = [
  NAME,
  column<MutatingAdmissionPolicy>(
    'Mutations',
    'How many changes it makes.',
    ({ spec }) => (spec?.mutations ?? []).length,
    'integer',
  ),
  PARAM_KIND,
  AGE,
];

/** Bindings of admission policies of either sort. */
export const POLICY_BINDING_COLUMNS: readonly Column[] = [
  NAME,
  column<ValidatingAdmissionPolicyBinding>(
    'PolicyName',
    'The policy that it binds.',
    ({ spec }) => spec?.policyName ?? '',
  ),
  column<ValidatingAdmissionPolicyBinding>('ParamRef', 'The parameters of the policy.', ({ spec }) => {
    const { name, namespace, selector } = spec?.paramRef ?? {};
    if (name) return `${namespace || '*'}/${name}`;
    return selector === undefined ? '<unset>' : formatLabelSelector(selector);
  }),
  AGE,
];

export const FLOW_SCHEMA_COLUMNS: readonly Column[] = [
  NAME,
  column<FlowSchema>(
    'PriorityLevel',
    'The level of its requests.',
    ({ spec }) => spec?.priorityLevelConfiguration.name ?? '',
  ),
  column<FlowSchema>(
    'MatchingPrecedence',
    'The lowest that matches counts.',
    ({ spec }) => spec?.matchingPrecedence ?? 0,
  ),
  column<FlowSchema>(
    'DistinguisherMethod',
    'By what its flows are told apart.',
    ({ spec }) => spec?.distinguisherMethod?.type ?? '<none>',
  ),
  AGE,
  column<FlowSchema>(
    'MissingPL',
    'Whether its level is missing.',
    ({ status }) => status?.conditions?.find(({ type }) => type === 'Dangling')?.status ?? '?',
  ),
];

const NONE = '<none>';

export const PRIORITY_LEVEL_COLUMNS: readonly Column[] = [
  NAME,
  column<PriorityLevelConfiguration>('Type', 'Limited or Exempt.', ({ spec }) => spec?.type ?? ''),
  column<PriorityLevelConfiguration>(
    'NominalConcurrencyShares',
    'Its share of the requests in flight.',
    ({ spec }) => spec?.limited?.nominalConcurrencyShares ?? NONE,
  ),
  column<PriorityLevelConfiguration>(
    'Queues',
    'How many queues it has.',
    ({ spec }) => spec?.limited?.limitResponse?.queuing?.queues ?? NONE,
  ),
  column<PriorityLevelConfiguration>(
    'HandSize',
    'Queues that a flow may use.',
    ({ spec }) => spec?.limited?.limitResponse?.queuing?.handSize ?? NONE,
  ),
  column<PriorityLevelConfiguration>(
    'QueueLengthLimit',
    'Requests that a queue holds.',
    ({ spec }) => spec?.limited?.limitResponse?.queuing?.queueLengthLimit ?? NONE,
  ),
  AGE,
];

export const STORAGE_MIGRATION_COLUMNS: readonly Column[] = [
  NAME,
  column<StorageVersionMigration>('Resource', 'The resource to migrate.', ({ spec }) =>
    qualifiedResource({ plural: spec?.resource?.resource ?? '', group: spec?.resource?.group ?? '' }),
  ),
  column<StorageVersionMigration>(
    'Status',
    'Running, Succeeded or Failed.',
    ({ status }) => status?.conditions?.findLast((one) => one.status === 'True')?.type ?? 'Unknown',
  ),
];
