import { forbiddenField, invalid, notSupported, required, type FieldError } from '../field-error.ts';
import type { PodSpec, SecurityContext } from '../objects.ts';
import { wellFormed, when } from './checks.ts';
import { dns1123Subdomain } from './names.ts';
import { eachContainer } from './pod-references.ts';

type WindowsOptions = SecurityContext['windowsOptions'];

/** Fields of a security context that mean something on Windows, too. */
const ON_WINDOWS = new Set(['windowsOptions', 'runAsNonRoot']);
/** `user` or `DOMAIN\user`. */
const USER_NAME =
  /^(?:[^\\/:*?"<>|.\p{Cc}][^\\/:*?"<>|\p{Cc}]{0,254}\\)?(?![. ]+$)[^"/\\:;|=,+*?<>@[\]\p{Cc}]{1,104}$/u;

/** A pod's operating system, and the fields that only the other one has. No board runs Windows, but charts carry such pods. */
export function validatePodOs(spec: PodSpec, path: string): FieldError[] {
  const os = spec.os?.name;
  if (os === '') return [required(`${path}.os.name`)];
  if (os !== undefined && os !== 'linux' && os !== 'windows')
    return [notSupported(`${path}.os`, os, ['linux', 'windows'])];
  const ofContext = (context: Pick<SecurityContext, 'windowsOptions'> = {}, at: string): FieldError[] => [
    ...validateWindowsOptions(context.windowsOptions, `${at}.windowsOptions`),
    ...when(context.windowsOptions?.hostProcess === true && spec.hostNetwork !== true, () =>
      invalid(`${path}.hostNetwork`, false, 'hostNetwork must be true if pod contains any hostProcess containers'),
    ),
    ...Object.keys(context)
      .filter((field) => (os === 'linux' && field === 'windowsOptions') || (os === 'windows' && !ON_WINDOWS.has(field)))
      .map((field) => forbiddenField(`${at}.${field}`, `cannot be set for a ${os} pod`)),
  ];
  const ofLinux = (['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace', 'resources'] as const)
    .filter((field) => os === 'windows' && spec[field] !== undefined)
    .map((field) => forbiddenField(`${path}.${field}`, 'cannot be set for a windows pod'));
  return [
    ...ofLinux,
    ...ofContext(spec.securityContext, `${path}.securityContext`),
    ...eachContainer(spec, path, ({ securityContext }, at) => ofContext(securityContext, `${at}.securityContext`)),
  ];
}

function validateWindowsOptions(options: WindowsOptions, at: string): FieldError[] {
  if (options === undefined) return [];
  return [
    ...wellFormed(`${at}.gmsaCredentialSpecName`, options.gmsaCredentialSpecName, dns1123Subdomain),
    ...when(options.gmsaCredentialSpec === '', () =>
      invalid(`${at}.gmsaCredentialSpec`, '', 'gmsaCredentialSpec cannot be an empty string'),
    ),
    ...wellFormed(`${at}.runAsUserName`, options.runAsUserName, (name) =>
      USER_NAME.test(name)
        ? []
        : ['must be the name of a Windows user, with or without a domain and a backslash before it'],
    ),
  ];
}
