import { errorText } from '../api/error-text.ts';
import type { Pod } from '../api/objects.ts';
import { annotationOf, claimNamesOf } from '../api/persistent-volume.ts';
import { isPodTerminal } from '../api/pod-facts.ts';
import { COPY_AFTER, COPY_BEFORE } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { pods } from '../client/resources.ts';
import type { Runtime } from '../host/cri/cri.ts';
import { CopyError } from './restic.ts';

/** What it takes to run a program in a pod of this board. */
export interface HookOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly runtime: Pick<Runtime, 'execSync' | 'listContainers'>;
}

/** A dump of a large database. */
const TIMEOUT_MS = 30 * 60_000;
const POD_UID = 'io.kubernetes.pod.uid';

/** The claim that is copied, and who hears of its hooks. */
interface HookedClaim {
  readonly namespace: string;
  readonly claim: string;
  /** Told why a `bramble/copy-after` failed. That neither spoils a good copy nor hides an earlier failure. */
  readonly onAfterFailed: (why: string) => void;
  /** Told when a command begins and ends. */
  readonly onHook?: (isRunning: boolean) => void;
}

/** Runs `copy` between the commands that pods with the claim have for it. @throws CopyError when `bramble/copy-before` fails */
export async function withHooks<T>(
  options: HookOptions,
  { namespace, claim, onAfterFailed, onHook }: HookedClaim,
  copy: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const { items } = await options.client.list(pods, { fieldSelector: `spec.nodeName=${options.nodeName}`, signal });
  const users = items.filter(
    (pod) =>
      pod.metadata?.namespace === namespace && !isPodTerminal(pod) && [...claimNamesOf(pod).values()].includes(claim),
  );
  try {
    onHook?.(true);
    for (const pod of users) await runHook(options, pod, claim, COPY_BEFORE, signal);
    onHook?.(false);
    return await copy();
  } finally {
    onHook?.(true);
    for (const pod of users)
      await runHook(options, pod, claim, COPY_AFTER, signal).catch((error: unknown) => onAfterFailed(errorText(error)));
    onHook?.(false);
  }
}

async function runHook(
  { runtime }: HookOptions,
  pod: Pod,
  claim: string,
  hook: typeof COPY_BEFORE | typeof COPY_AFTER,
  signal: AbortSignal,
): Promise<void> {
  const command = annotationOf(pod, hook);
  if (command === undefined) return;
  const name = containerWith(pod, claim);
  const say = (why: string): CopyError =>
    new CopyError(`${hook} in container ${name} of pod ${pod.metadata?.name}: ${why}`);
  const found = await runtime.listContainers({ labels: { [POD_UID]: pod.metadata?.uid ?? '' } }, signal);
  const container = found.find((one) => one.name === name && one.state === 'running');
  if (container === undefined) throw say('it does not run');
  const { exitCode, stderr } = await runtime.execSync(container.id, ['sh', '-c', command], TIMEOUT_MS, signal);
  if (exitCode !== 0) throw say(`ended with ${exitCode}: ${stderr.toString('utf8').trim().slice(0, 300)}`);
}

/** The first container that has the claim mounted: the database, where a sidecar reads it. */
function containerWith(pod: Pod, claim: string): string {
  const volume = [...claimNamesOf(pod)].find(([, name]) => name === claim)?.[0];
  const mounts = pod.spec?.containers.find(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => name === volume));
  return mounts?.name ?? pod.spec?.containers[0]?.name ?? '';
}
