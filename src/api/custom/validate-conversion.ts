import { type FieldError, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import { dns1035Label, dns1123Subdomain, portNumber } from '../validation/names.ts';
import type { DefinitionConversion } from './definition.ts';
import { repeatFinder } from '../repeat-finder.ts';

/** Versions of ConversionReview that this server speaks. */
const REVIEWS = ['v1', 'v1beta1'];
const FORM = '; desired format: https://host[/path]';

/** How objects come from one version to another. */
export function validateConversion(conversion: DefinitionConversion | undefined, path: string): FieldError[] {
  if (conversion === undefined) return [];
  const { strategy, webhook } = conversion;
  const client = webhook?.clientConfig;
  if (strategy === '') return [required(`${path}.strategy`)];
  if (strategy !== 'None' && strategy !== 'Webhook')
    return [notSupported(`${path}.strategy`, strategy, ['None', 'Webhook'])];
  const clientPath = `${path}.webhookClientConfig`;
  if (strategy === 'None') {
    const why = 'should not be set when strategy is not set to Webhook';
    return [
      ...(client === undefined ? [] : [forbiddenField(clientPath, why)]),
      ...((webhook?.conversionReviewVersions ?? []).length > 0
        ? [forbiddenField(`${path}.conversionReviewVersions`, why)]
        : []),
    ];
  }
  return [
    ...(client === undefined
      ? [required(clientPath, 'required when strategy is set to Webhook')]
      : clientErrors(client, clientPath)),
    ...reviewVersions(webhook?.conversionReviewVersions ?? [], `${path}.conversionReviewVersions`),
  ];
}

type Client = NonNullable<NonNullable<DefinitionConversion['webhook']>['clientConfig']>;

function clientErrors({ url, service }: Client, path: string): FieldError[] {
  if ((url === undefined) === (service === undefined))
    return [required(path, 'exactly one of url or service is required')];
  if (url !== undefined) return urlErrors(url, `${path}.url`);
  const { name = '', namespace = '', port = 443, path: requestPath = '/' } = service ?? {};
  const wrong = portNumber(port);
  return [
    ...(name === '' ? [required(`${path}.service.name`)] : []),
    ...(namespace === '' ? [required(`${path}.service.namespace`)] : []),
    ...(wrong.length === 0 ? [] : [invalid(`${path}.service.port`, port, `port is not valid: ${wrong.join(', ')}`)]),
    ...pathErrors(requestPath, `${path}.service.path`),
  ];
}

function urlErrors(text: string, path: string): FieldError[] {
  const url = URL.parse(text);
  if (url === null) return [required(path, `url must be a valid URL: parse ${JSON.stringify(text)}${FORM}`)];
  const scheme = url.protocol.slice(0, -1);
  return [
    ...(scheme === 'https' ? [] : [invalid(path, scheme, `'https' is the only allowed URL scheme${FORM}`)]),
    ...(url.host === '' ? [invalid(path, '', `host must be specified${FORM}`)] : []),
    ...(url.username === '' ? [] : [invalid(path, url.username, 'user information is not permitted in the URL')]),
    ...(url.hash === '' ? [] : [invalid(path, url.hash.slice(1), 'fragments are not permitted in the URL')]),
    ...(url.search === '' ? [] : [invalid(path, url.search.slice(1), 'query parameters are not permitted in the URL')]),
  ];
}

function pathErrors(text: string, path: string): FieldError[] {
  if (text === '' || text === '/') return [];
  const steps = text.replace(/^\//, '').replace(/\/$/, '').split('/');
  return [
    ...(text.startsWith('/') ? [] : [invalid(path, text, "must start with a '/'")]),
    ...steps.flatMap((step, i) => {
      if (step === '') return [invalid(path, text, `segment[${i}] may not be empty`)];
      return dns1123Subdomain(step).map((why) => invalid(path, text, `segment[${i}]: ${why}`));
    }),
  ];
}

function reviewVersions(versions: readonly string[], path: string): FieldError[] {
  const isRepeat = repeatFinder();
  if (versions.length === 0) return [required(path)];
  return [
    ...versions.flatMap((version, i) => {
      if (isRepeat(version)) return [invalid(`${path}[${i}]`, version, 'duplicate version')];
      return dns1035Label(version).map((why) => invalid(`${path}[${i}]`, version, why));
    }),
    ...(versions.some((version) => REVIEWS.includes(version))
      ? []
      : [invalid(path, versions, `must include at least one of ${REVIEWS.join(', ')}`)]),
  ];
}
