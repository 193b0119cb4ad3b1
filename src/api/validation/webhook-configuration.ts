import type { FieldError } from '../field-error.ts';
import { duplicate, invalid, required } from '../field-error.ts';
import type { MutatingWebhookConfiguration, ValidatingWebhook, ValidatingWebhookConfiguration } from '../objects.ts';
import { validateMatchConditions } from './admission-match.ts';
import { validateAdmissionRule } from './admission-rule.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1035Label, dns1123Subdomain, portNumber } from './names.ts';
import { repeatFinder } from '../repeat-finder.ts';
import { oneOf } from './checks.ts';

type Webhook = ValidatingWebhook & { readonly reinvocationPolicy?: string };
type Service = NonNullable<ValidatingWebhook['clientConfig']['service']>;

const SIDE_EFFECTS = ['None', 'NoneOnDryRun'];
const REVIEW_VERSIONS = ['v1', 'v1beta1'];
const TIMEOUT_SECONDS_MAX = 30;
const URL_FORM = '; desired format: https://host[/path]';

/** The webhooks of a configuration, of either sort (pkg/apis/admissionregistration/validation). */
export function validateWebhooks({
  webhooks = [],
}: ValidatingWebhookConfiguration | MutatingWebhookConfiguration): FieldError[] {
  const isRepeat = repeatFinder();
  return webhooks.flatMap((webhook, i) => {
    const at = `webhooks[${i}]`;
    const errors = [
      ...validateWebhook(webhook, at),
      ...validateVersions(webhook.admissionReviewVersions, `${at}.admissionReviewVersions`),
    ];
    if (webhook.name && isRepeat(webhook.name)) errors.push(duplicate(`${at}.name`, webhook.name));
    return errors;
  });
}

function validateWebhook(webhook: Partial<Webhook>, at: string): FieldError[] {
  const { name = '', rules = [], sideEffects, timeoutSeconds = 1, clientConfig, matchConditions = [] } = webhook;
  const errors = [
    ...fullName(name, `${at}.name`),
    ...rules.flatMap((rule, i) => validateAdmissionRule(rule, `${at}.rules[${i}]`)),
    ...oneOf(`${at}.failurePolicy`, webhook.failurePolicy, ['Fail', 'Ignore']),
    ...oneOf(`${at}.matchPolicy`, webhook.matchPolicy, ['Equivalent', 'Exact']),
    ...(sideEffects ? [] : [required(`${at}.sideEffects`, `must specify one of ${SIDE_EFFECTS.join(', ')}`)]),
    ...oneOf(`${at}.sideEffects`, sideEffects, SIDE_EFFECTS),
  ];
  if (timeoutSeconds < 1 || timeoutSeconds > TIMEOUT_SECONDS_MAX)
    errors.push(invalid(`${at}.timeoutSeconds`, timeoutSeconds, 'the timeout value must be between 1 and 30 seconds'));
  return [
    ...errors,
    ...validateLabelSelector(webhook.namespaceSelector, `${at}.namespaceSelector`),
    ...validateLabelSelector(webhook.objectSelector, `${at}.objectSelector`),
    ...oneOf(`${at}.reinvocationPolicy`, webhook.reinvocationPolicy, ['IfNeeded', 'Never']),
    ...validateClient(clientConfig ?? {}, `${at}.clientConfig`),
    ...validateMatchConditions(matchConditions, false, `${at}.matchConditions`),
  ];
}

/** A name as `pods.example.com`: it tells who refused. */
function fullName(name: string, at: string): FieldError[] {
  if (name === '') return [required(at)];
  const wrong = dns1123Subdomain(name);
  if (wrong.length > 0) return [invalid(at, name, wrong.join(','))];
  return name.split('.').length < 3
    ? [invalid(at, name, 'should be a domain with at least three segments separated by dots')]
    : [];
}

function validateVersions(versions: readonly string[] = [], at: string): FieldError[] {
  const isRepeat = repeatFinder();
  const accepted = REVIEW_VERSIONS.join(', ');
  if (versions.length === 0) return [required(at, `must specify one of ${accepted}`)];
  const errors = versions.flatMap((version, i) =>
    isRepeat(version)
      ? [invalid(`${at}[${i}]`, version, 'duplicate version')]
      : dns1035Label(version).map((why) => invalid(`${at}[${i}]`, version, why)),
  );
  if (!versions.some((version) => REVIEW_VERSIONS.includes(version)))
    errors.push(invalid(at, versions, `must include at least one of ${accepted}`));
  return errors;
}

function validateClient({ url, service }: Partial<ValidatingWebhook['clientConfig']>, at: string): FieldError[] {
  if ((url === undefined) === (service === undefined))
    return [required(at, 'exactly one of url or service is required')];
  if (url !== undefined) return validateUrl(url, `${at}.url`);
  return service === undefined ? [] : validateService(service, `${at}.service`);
}

function validateUrl(text: string, at: string): FieldError[] {
  const match = /^(?:([A-Za-z][A-Za-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(\?[^#]*)?(#.*)?$/.exec(text);
  const [, scheme = '', authority = '', , query = '', fragment = ''] = match ?? [];
  const at2 = authority.lastIndexOf('@');
  const host = authority.slice(at2 + 1);
  const errors: FieldError[] = [];
  if (scheme.toLowerCase() !== 'https')
    errors.push(invalid(at, scheme, `'https' is the only allowed URL scheme${URL_FORM}`));
  if (host === '') errors.push(invalid(at, '', `host must be specified${URL_FORM}`));
  if (at2 >= 0) errors.push(invalid(at, authority.slice(0, at2), 'user information is not permitted in the URL'));
  if (fragment.length > 1) errors.push(invalid(at, fragment.slice(1), 'fragments are not permitted in the URL'));
  if (query.length > 1) errors.push(invalid(at, query.slice(1), 'query parameters are not permitted in the URL'));
  return errors;
}

function validateService({ name, namespace, path, port = 443 }: Service, at: string): FieldError[] {
  const errors: FieldError[] = [];
  if (!name) errors.push(required(`${at}.name`));
  if (!namespace) errors.push(required(`${at}.namespace`));
  const wrong = portNumber(port);
  if (wrong.length > 0) errors.push(invalid(`${at}.port`, port, `port is not valid: ${wrong.join(', ')}`));
  if (!path || path === '/') return errors;
  const inPath = (why: string): FieldError => invalid(`${at}.path`, path, why);
  if (path === '//') return [...errors, inPath('segment[0] may not be empty')];
  if (!path.startsWith('/')) errors.push(inPath("must start with a '/'"));
  for (const [i, step] of path.slice(1).replace(/\/$/, '').split('/').entries()) {
    if (step === '') errors.push(inPath(`segment[${i}] may not be empty`));
    else errors.push(...dns1123Subdomain(step).map((why) => inPath(`segment[${i}]: ${why}`)));
  }
  return errors;
}
