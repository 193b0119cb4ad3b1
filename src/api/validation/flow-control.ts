import type { FieldError } from '../field-error.ts';
import { duplicate, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { FlowSchema, PriorityLevelConfiguration } from '../objects.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';
import { wellFormed } from './checks.ts';
import { repeatFinder } from '../repeat-finder.ts';

type Rule = NonNullable<NonNullable<FlowSchema['spec']>['rules']>[number];
type Subject = Rule['subjects'][number];
type LevelSpec = NonNullable<PriorityLevelConfiguration['spec']>;
type Queuing = NonNullable<NonNullable<LevelSpec['limited']>['limitResponse']>['queuing'];

const PRECEDENCE_MAX = 10_000;
const QUEUES_MAX = 10_000_000;
/** Bits of the hash by which a flow gets its queues. */
const HASH_BITS = 60;
const VERBS = ['get', 'list', 'create', 'update', 'delete', 'deletecollection', 'patch', 'watch', 'proxy'];

/** A FlowSchema, apart from its metadata (pkg/apis/flowcontrol/validation, ValidateFlowSchemaSpec). */
export function validateFlowSchema({ metadata, spec, status }: FlowSchema): FieldError[] {
  const { matchingPrecedence: precedence = 0, distinguisherMethod: method, rules = [] } = spec ?? {};
  const errors: FieldError[] = [];
  const wrong = (why: string): void => void errors.push(invalid('spec.matchingPrecedence', precedence, why));
  if (precedence <= 0) wrong('must be a positive value');
  if (precedence > PRECEDENCE_MAX) wrong(`must not be greater than ${PRECEDENCE_MAX}`);
  if (precedence === 1 && metadata?.name !== 'exempt')
    wrong("only the schema named 'exempt' may have matchingPrecedence 1");
  if (method !== undefined && method.type !== 'ByNamespace' && method.type !== 'ByUser')
    errors.push(notSupported('spec.distinguisherMethod.type', method, ['ByNamespace', 'ByUser']));
  const level = spec?.priorityLevelConfiguration?.name;
  const at = 'spec.priorityLevelConfiguration.name';
  if (level) errors.push(...dns1123Subdomain(level).map((why) => invalid(at, level, why)));
  else errors.push(required(at, 'must reference a priority level'));
  return [
    ...errors,
    ...rules.flatMap((rule, i) => validateRule(rule, `spec.rules[${i}]`)),
    ...validateConditions(status?.conditions),
  ];
}

/** A PriorityLevelConfiguration, apart from its metadata. */
export function validatePriorityLevel({ metadata, spec, status }: PriorityLevelConfiguration): FieldError[] {
  const { type, limited, exempt } = spec ?? {};
  const errors: FieldError[] = [];
  if ((metadata?.name === 'exempt') !== (type === 'Exempt'))
    errors.push(invalid('spec.type', type ?? '', "must be 'Exempt' if and only if `name` is 'exempt'"));
  if (!type) errors.push(required('spec.type'));
  else if (type === 'Exempt') {
    if (limited !== undefined) errors.push(forbiddenField('spec.limited', 'must be nil if the type is not Limited'));
    if (exempt !== undefined) errors.push(...validateShares(exempt, 'spec.exempt'));
  } else if (type === 'Limited') {
    if (exempt !== undefined) errors.push(forbiddenField('spec.exempt', 'must be nil if the type is Limited'));
    if (limited === undefined) errors.push(required('spec.limited', 'must not be empty when type is Limited'));
    else errors.push(...validateLimited(limited));
  } else errors.push(notSupported('spec.type', type, ['Exempt', 'Limited']));
  return [...errors, ...validateConditions(status?.conditions)];
}

/** Each condition has a type, and one only. */
export function validateConditions(conditions: readonly { readonly type?: string }[] = []): FieldError[] {
  const isRepeat = repeatFinder();
  return conditions.flatMap(({ type }, i) => {
    const at = `status.conditions[${i}].type`;
    if (!type) return [required(at)];
    return isRepeat(type) ? [duplicate(at, type)] : [];
  });
}

function validateRule(
  { subjects = [], resourceRules = [], nonResourceRules = [] }: Partial<Rule>,
  at: string,
): FieldError[] {
  const errors = subjects.flatMap((subject, i) => validateSubject(subject, `${at}.subjects[${i}]`));
  if (subjects.length === 0) errors.push(required(`${at}.subjects`, 'subjects must contain at least one value'));
  if (resourceRules.length + nonResourceRules.length === 0)
    errors.push(required(at, 'at least one of resourceRules and nonResourceRules has to be non-empty'));
  for (const [i, rule] of resourceRules.entries()) {
    const path = `${at}.resourceRules[${i}]`;
    errors.push(...validateVerbs(rule.verbs, path));
    errors.push(
      ...someOrAll(
        rule.apiGroups,
        `${path}.apiGroups`,
        'resource rules must supply at least one api group',
        'api groups',
      ),
    );
    errors.push(
      ...someOrAll(
        rule.resources,
        `${path}.resources`,
        'resource rules must supply at least one resource',
        'resources',
      ),
    );
    if (rule.clusterScope !== true || (rule.namespaces ?? []).length > 0)
      errors.push(...validateNamespaces(rule.namespaces, `${path}.namespaces`));
  }
  for (const [i, { verbs, nonResourceURLs }] of nonResourceRules.entries()) {
    const path = `${at}.nonResourceRules[${i}]`;
    errors.push(...validateVerbs(verbs, path));
    const none = 'nonResourceURLs must contain at least one value';
    errors.push(...someOrAll(nonResourceURLs, `${path}.nonResourceURLs`, none, 'non-resource URLs'));
    if (!nonResourceURLs.includes('*'))
      errors.push(...nonResourceURLs.flatMap((url, j) => validateUrl(url, `${path}.nonResourceURLs[${j}]`)));
  }
  return errors;
}

function someOrAll(values: readonly string[] = [], at: string, none: string, what: string): FieldError[] {
  if (values.length === 0) return [required(at, none)];
  return values.length > 1 && values.includes('*')
    ? [invalid(at, values, `if '*' is present, must not specify other ${what}`)]
    : [];
}

function validateVerbs(verbs: readonly string[] = [], path: string): FieldError[] {
  const at = `${path}.verbs`;
  const errors = someOrAll(verbs, at, 'verbs must contain at least one value', 'verbs');
  if (verbs.includes('*') || verbs.every((verb) => VERBS.includes(verb))) return errors;
  return [notSupported(at, verbs, VERBS)];
}

function validateNamespaces(namespaces: readonly string[] = [], at: string): FieldError[] {
  const none = 'resource rules that are not cluster scoped must supply at least one namespace';
  const errors = someOrAll(namespaces, at, none, 'namespaces');
  if (namespaces.includes('*')) return errors;
  const intro = "each member of this list must be '*' or a DNS-1123 label; ";
  return [
    ...errors,
    ...namespaces.flatMap((name, i) => dns1123Label(name).map((why) => invalid(`${at}[${i}]`, name, `${intro}${why}`))),
  ];
}

function validateUrl(url: string, at: string): FieldError[] {
  if (url === '/') return [];
  const wrong = (why: string): FieldError[] => [invalid(at, url, why)];
  if (url === '') return wrong('must not be empty');
  if (!url.startsWith('/')) return wrong('must start with slash');
  if (url.includes(' ')) return wrong('must not contain white-space');
  if (url.includes('//')) return wrong('must not contain double slash');
  return /\*.*\*|\*.|[^/]\*/.test(url) ? wrong('wildcard can only do suffix matching') : [];
}

const SUBJECT_FIELDS = { ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' } as const;

function validateSubject(subject: Subject, at: string): FieldError[] {
  const kind = Object.entries(SUBJECT_FIELDS).find(([name]) => name === subject.kind);
  if (kind === undefined) return [notSupported(`${at}.kind`, subject.kind, Object.keys(SUBJECT_FIELDS))];
  const [kindName, field] = kind;
  const named = subject[field];
  const errors: FieldError[] = [];
  if (named === undefined)
    errors.push(required(`${at}.${field}`, `${field} is required when subject kind is '${kindName}'`));
  else if (!named.name) errors.push(required(`${at}.${field}.name`));
  const account = field === 'serviceAccount' ? subject.serviceAccount : undefined;
  if (account?.name && account.name !== '*')
    errors.push(...dns1123Subdomain(account.name).map((why) => invalid(`${at}.${field}.name`, account.name, why)));
  if (account !== undefined && !account.namespace)
    errors.push(required(`${at}.${field}.namespace`, 'must specify namespace for service account'));
  if (account?.namespace) errors.push(...wellFormed(`${at}.${field}.namespace`, account.namespace, dns1123Label));
  for (const [otherKind, other] of Object.entries(SUBJECT_FIELDS))
    if (other !== field && subject[other] !== undefined)
      errors.push(forbiddenField(`${at}.${other}`, `${other} is forbidden when subject kind is not '${otherKind}'`));
  return errors;
}

function validateShares(
  shares: { readonly nominalConcurrencyShares?: number; readonly lendablePercent?: number },
  at: string,
): FieldError[] {
  const { nominalConcurrencyShares: nominal = 0, lendablePercent: lendable = 0 } = shares;
  const errors: FieldError[] = [];
  if (nominal < 0) errors.push(invalid(`${at}.nominalConcurrencyShares`, nominal, 'must be a non-negative integer'));
  if (lendable < 0 || lendable > 100)
    errors.push(invalid(`${at}.lendablePercent`, lendable, 'must be between 0 and 100, inclusive'));
  return errors;
}

function validateLimited(limited: NonNullable<LevelSpec['limited']>): FieldError[] {
  const { limitResponse: { type, queuing } = {}, borrowingLimitPercent: borrowing = 0 } = limited;
  const at = 'spec.limited.limitResponse';
  const errors = validateShares(limited, 'spec.limited');
  if (borrowing < 0)
    errors.push(
      invalid('spec.limited.borrowingLimitPercent', borrowing, 'if specified, must be a non-negative integer'),
    );
  if (!type) return [...errors, required(`${at}.type`)];
  if (type !== 'Queue' && type !== 'Reject') return [...errors, notSupported(`${at}.type`, type, ['Queue', 'Reject'])];
  if (type === 'Reject')
    return queuing === undefined
      ? errors
      : [...errors, forbiddenField(`${at}.queuing`, 'must be nil if limited.limitResponse.type is not Limited')];
  if (queuing === undefined)
    return [...errors, required(`${at}.queuing`, 'must not be empty if limited.limitResponse.type is Limited')];
  return [...errors, ...validateQueuing(queuing, `${at}.queuing`)];
}

function validateQueuing(
  { queues = 0, handSize = 0, queueLengthLimit = 0 }: NonNullable<Queuing>,
  at: string,
): FieldError[] {
  const errors: FieldError[] = [];
  if (queueLengthLimit <= 0) errors.push(invalid(`${at}.queueLengthLimit`, queueLengthLimit, 'must be positive'));
  if (queues <= 0) errors.push(invalid(`${at}.queues`, queues, 'must be positive'));
  if (queues > QUEUES_MAX) errors.push(invalid(`${at}.queues`, queues, `must not be greater than ${QUEUES_MAX}`));
  if (handSize <= 0) return [...errors, invalid(`${at}.handSize`, handSize, 'must be positive')];
  if (handSize > queues)
    return [...errors, invalid(`${at}.handSize`, handSize, `should not be greater than queues (${queues})`)];
  const bits = Math.ceil(Math.log2(queues) * handSize);
  if (bits > HASH_BITS)
    errors.push(
      invalid(
        `${at}.handSize`,
        handSize,
        `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${HASH_BITS}`,
      ),
    );
  return errors;
}
