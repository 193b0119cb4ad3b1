import type { Container, ObjectMeta, PodAffinityTerm, PodSpec, PodTemplateSpec, SecurityContext } from '../objects.ts';
import { addressWarning } from './address-warnings.ts';
import { labelDeprecation, selectorWarnings, termWarnings } from './node-labels.ts';
import { portWarnings } from './port-warnings.ts';
import { fractionWarning, volumeWarnings } from './volume-warnings.ts';
import { repeatFinder } from '../repeat-finder.ts';

const SECCOMP = 'seccomp.security.alpha.kubernetes.io/pod';
const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';
const APPARMOR_CONTAINER = 'container.apparmor.security.beta.kubernetes.io/';
const USE_SECCOMP = 'non-functional in v1.27+; use the "seccompProfile" field instead';
const NO_MATCH = 'a null labelSelector results in matching no pod';

const DEAD_ANNOTATIONS: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod': 'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
};

/** A container and the path of its field. */
export type Placed = readonly [container: Container, path: string];

/** What is allowed in a pod, or in a template of pods, and surely not meant (pkg/api/pod/warnings.go). `path` as `spec.template.`. */
export function podWarnings({ metadata = {}, spec }: PodTemplateSpec, path = ''): string[] {
  if (spec === undefined) return [];
  const at = `${path}spec`;
  const containers = placed(spec, at);
  return [
    ...placementWarnings(spec, at),
    ...annotationWarnings(metadata, spec, `${path}metadata.annotations`),
    ...volumeWarnings(spec.volumes ?? [], `${at}.volumes`),
    ...repeated(spec.hostAliases ?? [], 'ip', `${at}.hostAliases`),
    ...repeated(spec.imagePullSecrets ?? [], 'name', `${at}.imagePullSecrets`),
    ...(spec.imagePullSecrets ?? []).flatMap(({ name }, i) =>
      name ? [] : [`${at}.imagePullSecrets[${i}].name: invalid empty name ""`],
    ),
    ...bytesWarnings(spec.overhead, `${at}.overhead`),
    ...containers.flatMap((one) => containerWarnings(one, { metadata, spec, isTemplate: path !== '' }, path)),
    ...portWarnings(containers),
    ...((spec.terminationGracePeriodSeconds ?? 0) < 0
      ? [`${at}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`]
      : []),
    ...(spec.dnsConfig?.nameservers ?? []).flatMap((ip, i) => addressWarning(ip, `${at}.dnsConfig.nameservers[${i}]`)),
    ...(spec.hostAliases ?? []).flatMap(({ ip }, i) => addressWarning(ip, `${at}.hostAliases[${i}].ip`)),
  ];
}

function placed({ initContainers = [], containers, ephemeralContainers = [] }: PodSpec, at: string): Placed[] {
  return Object.entries({ initContainers, containers, ephemeralContainers }).flatMap(([field, all]) =>
    all.map((container, i): Placed => [container, `${at}.${field}[${i}]`]),
  );
}

function placementWarnings({ nodeSelector, affinity, topologySpreadConstraints = [] }: PodSpec, at: string): string[] {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity ?? {};
  const required = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const preferred = nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const nodes = `${at}.affinity.nodeAffinity`;
  return [
    ...selectorWarnings(nodeSelector, `${at}.nodeSelector`),
    ...required.flatMap((term, i) =>
      termWarnings(term, `${nodes}.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[${i}]`),
    ),
    ...preferred.flatMap(({ preference }, i) =>
      termWarnings(preference, `${nodes}.preferredDuringSchedulingIgnoredDuringExecution[${i}].preference`, true),
    ),
    ...topologySpreadConstraints.flatMap(({ topologyKey, labelSelector }, i) => {
      const constraint = `${at}.topologySpreadConstraints[${i}]`;
      const why = labelDeprecation(topologyKey);
      return [
        ...(why === undefined ? [] : [`${constraint}.topologyKey: ${topologyKey} is ${why}`]),
        ...(labelSelector === undefined ? [`${constraint}.labelSelector: ${NO_MATCH}`] : []),
      ];
    }),
    ...Object.entries({ podAffinity, podAntiAffinity }).flatMap(([field, rules]) =>
      affinityWarnings(rules ?? {}, `${at}.affinity.${field}`),
    ),
  ];
}

interface PodAffinityRules {
  readonly requiredDuringSchedulingIgnoredDuringExecution?: readonly PodAffinityTerm[];
  readonly preferredDuringSchedulingIgnoredDuringExecution?: readonly { readonly podAffinityTerm: PodAffinityTerm }[];
}

function affinityWarnings(rules: PodAffinityRules, at: string): string[] {
  const required = rules.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const preferred = rules.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  return [
    ...required.map((term, i) => [term, `requiredDuringSchedulingIgnoredDuringExecution[${i}]`] as const),
    ...preferred.map(
      ({ podAffinityTerm }, i) =>
        [podAffinityTerm, `preferredDuringSchedulingIgnoredDuringExecution[${i}].podAffinityTerm`] as const,
    ),
  ].flatMap(([term, where]) => (term.labelSelector === undefined ? [`${at}.${where}.labelSelector: ${NO_MATCH}`] : []));
}

function annotationWarnings({ annotations = {} }: ObjectMeta, spec: PodSpec, at: string): string[] {
  const dead = Object.entries(DEAD_ANNOTATIONS).flatMap(([key, why]) =>
    key in annotations ? [`${at}[${key}]: ${why}`] : [],
  );
  const isUnheard = SECCOMP in annotations && spec.securityContext?.seccompProfile === undefined;
  return isUnheard ? [...dead, `${at}[${SECCOMP}]: ${USE_SECCOMP}`] : dead;
}

interface Surroundings {
  readonly metadata: ObjectMeta;
  readonly spec: PodSpec;
  readonly isTemplate: boolean;
}

function containerWarnings([container, at]: Placed, surroundings: Surroundings, path: string): string[] {
  const isRepeat = repeatFinder();
  const { name, securityContext = {}, resources, env = [] } = container;
  const annotations = surroundings.metadata.annotations ?? {};
  const warnings: string[] = [];
  const seccomp = `${SECCOMP_CONTAINER}${name}`;
  if (seccomp in annotations && securityContext.seccompProfile === undefined)
    warnings.push(`${path}metadata.annotations[${seccomp}]: ${USE_SECCOMP}`);
  const appArmor = `${APPARMOR_CONTAINER}${name}`;
  const profile = annotations[appArmor];
  if (profile !== undefined && !hasAppArmor(profile, securityContext, surroundings))
    warnings.push(
      `${path}metadata.annotations[${appArmor}]: deprecated since v1.30; use the "appArmorProfile" field instead`,
    );
  return [
    ...warnings,
    ...bytesWarnings(resources?.limits, `${at}.resources.limits`),
    ...bytesWarnings(resources?.requests, `${at}.resources.requests`),
    ...env.flatMap((variable, i) => {
      const isHiding = isRepeat(variable.name);
      const reference = `$(${variable.name})`;
      const { value = '' } = variable;
      const isFine = variable.valueFrom === undefined && value !== reference && value.includes(reference);
      return isHiding && !isFine
        ? [`${at}.env[${i}]: hides previous definition of "${variable.name}", which may be dropped when using apply`]
        : [];
    }),
  ];
}

/** Whether a field says what the annotation does: of the container, or in a template the same of the whole pod. */
function hasAppArmor(
  annotation: string,
  { appArmorProfile }: SecurityContext,
  { spec, isTemplate }: Surroundings,
): boolean {
  if (appArmorProfile !== undefined) return true;
  const ofPod = spec.securityContext?.appArmorProfile;
  if (ofPod === undefined) return false;
  if (!isTemplate) return true;
  const local = ofPod.localhostProfile === undefined ? '' : `localhost/${ofPod.localhostProfile}`;
  const said = { RuntimeDefault: 'runtime/default', Unconfined: 'unconfined', Localhost: local }[ofPod.type];
  return said === annotation;
}

function bytesWarnings(list: Readonly<Record<string, string | number>> | undefined, at: string): string[] {
  return ['memory', 'ephemeral-storage'].flatMap((name) => fractionWarning(list?.[name], `${at}[${name}]`));
}

function repeated<Field extends string>(
  items: readonly Readonly<Partial<Record<Field, string>>>[],
  field: Field,
  at: string,
): string[] {
  const isRepeat = repeatFinder();
  return items.flatMap((item, i) =>
    isRepeat(item[field]) ? [`${at}[${i}].${field}: duplicate ${field} "${item[field] ?? ''}"`] : [],
  );
}
