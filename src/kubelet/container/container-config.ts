import type { Container, Pod } from '../../api/objects.ts';
import type { RuntimeImage } from '../../host/cri/cri.ts';
import { PROPAGATION } from '../../host/cri/cri-config.ts';
import type { ContainerConfig, CriDevice, CriMount, UserNamespace } from '../../host/cri/cri-config.ts';
import type { DeviceGrant } from '../../host/device-plugin.ts';
import { containerResources } from './container-resources.ts';
import type { LimitFacts } from './container-resources.ts';
import { containerAnnotations, containerLabels } from '../runtime/cri-labels.ts';
import { expandVariables } from './expand-variables.ts';
import { containerLogPath } from '../kubelet-paths.ts';
import { containerSecurity, withUsers } from './security-context.ts';

/** What a container needs beyond its spec. */
export interface ContainerFacts {
  readonly restartCount: number;
  /** Reference of the pulled image. */
  readonly imageRef: string;
  readonly image: RuntimeImage | undefined;
  readonly environment: ReadonlyMap<string, string>;
  readonly mounts: readonly CriMount[];
  readonly devices: readonly CriDevice[];
  /** What plugins say to give it with their devices. */
  readonly grants: readonly DeviceGrant[];
  readonly limits: LimitFacts;
  /** The sandbox's user namespace, if it has one. */
  readonly users?: UserNamespace | undefined;
  /** The container whose processes an ephemeral container sees. */
  readonly targetId?: string;
}

/** The CRI configuration of a container (upstream generateContainerConfig). @throws StatusError of containerSecurity */
export function containerConfig(pod: Pod, container: Container, facts: ContainerFacts): ContainerConfig {
  const lookup = (name: string): string | undefined => facts.environment.get(name);
  const expand = (texts: readonly string[] | undefined): readonly string[] =>
    (texts ?? []).map((text) => expandVariables(text, lookup));
  const { grants, users } = facts;
  // The kernel maps the owners of each mount: files on disk belong to the ids that the pod sees, whatever its range is.
  const mapping = users === undefined ? {} : { uidMappings: users.uids, gidMappings: users.gids };
  return {
    metadata: { name: container.name, attempt: facts.restartCount },
    image: { image: facts.imageRef, userSpecifiedImage: container.image ?? '' },
    command: expand(container.command),
    args: expand(container.args),
    workingDir: container.workingDir ?? '',
    // The last of a name counts: the container's own.
    envs: [...grants.flatMap(({ envs }) => Object.entries(envs)), ...facts.environment].map(([key, value]) => ({
      key,
      value,
    })),
    mounts: [...grants.flatMap(({ mounts }) => mounts.map(grantedMount)), ...facts.mounts].map((mount) => ({
      ...mount,
      ...mapping,
    })),
    devices: [...grants.flatMap(({ devices }) => devices), ...facts.devices],
    cdiDevices: grants.flatMap(({ cdiDevices }) => cdiDevices),
    labels: containerLabels(pod, container),
    annotations: Object.assign(
      {},
      ...grants.map(({ annotations }) => annotations),
      containerAnnotations(pod, container, facts.restartCount),
    ) as Record<string, string>,
    logPath: containerLogPath(container.name, facts.restartCount),
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    linux: {
      resources: containerResources(pod, container, facts.limits),
      securityContext: withUsers(containerSecurity(pod, container, facts.image, facts.targetId), users),
    },
  };
}

function grantedMount({ containerPath, hostPath, readOnly }: DeviceGrant['mounts'][number]): CriMount {
  return { containerPath, hostPath, readonly: readOnly, propagation: PROPAGATION.none };
}
