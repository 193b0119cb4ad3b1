import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { Pod } from '../../src/api/objects.ts';
import { configMaps, coreEvents, pods } from '../../src/client/resources.ts';
import type { Images, Runtime } from '../../src/host/cri/cri.ts';
import { tar, type TarEntry } from '../../src/images/tar.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { busyboxFiles } from '../../src/rack/rack-images.ts';
import { debianBin } from '../debian-programs.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import type { CountingRegistry } from '../fake/counting-registry.ts';
import type { Random } from '../sim/raft/random.ts';
import { until } from '../store/store-cluster.ts';

export const NODE = 'w1';
const PODS_MAX = 2;
/** Enough for a failed pull or start to be tried again twice. */
const PATIENCE_MS = 45_000;
/** Prints `whole` if the image and the volumes are. */
const CHECK = `set -e; sha256sum -c -s /app/sums; sha256sum -c -s /config/sums; grep -q localhost /etc/hosts
  echo 1 >/scratch/check; echo whole`;

/** Lines for `sha256sum -c`. */
function sums(files: readonly (readonly [path: string, content: Buffer | string])[]): string {
  return files.map(([path, content]) => `${createHash('sha256').update(content).digest('hex')}  ${path}\n`).join('');
}

/** Pods that come and go, each with an image of its own, a ConfigMap and an emptyDir. The API is a fake that never loses power. */
export class PodLoad {
  readonly client = new FakeApiClient(() => new Date());
  made = 0;
  readonly #registry: CountingRegistry;
  readonly #random: Random;
  #names: string[] = [];
  #busybox: Buffer | undefined;

  constructor(registry: CountingRegistry, random: Random) {
    this.#registry = registry;
    this.#random = random;
  }

  /** Adds a pod, and deletes the oldest with its image. */
  async change(images: Images, signal: AbortSignal): Promise<void> {
    const name = `app-${(this.made += 1)}`;
    const text = randomBytes(3000).toString('hex');
    const data = { text, sums: sums([['/config/text', text]]) };
    await this.client.create(configMaps, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: 'default', name },
      data,
    });
    await this.client.create(pods, podOf(name, await this.#push(name)));
    this.#names.push(name);
    for (const old of this.#names.splice(0, Math.max(0, this.#names.length - PODS_MAX))) {
      await this.client.delete(pods, { namespace: 'default', name: old }, { gracePeriodSeconds: 0 });
      void images.remove(`${this.#registry.host}/${old}:1`, signal).catch(() => undefined); // the power may fail first
    }
  }

  /** @throws Error unless each pod runs with a whole image and whole volumes, and no other is left */
  async check(runtime: Runtime, signal: AbortSignal): Promise<void> {
    let last = '';
    for (const name of this.#names) {
      const isWhole = async (): Promise<boolean> => {
        last = 'it does not run';
        const all = await runtime.listContainers({ labels: { 'io.kubernetes.pod.name': name } }, signal);
        const running = all.find(({ state }) => state === 'running');
        if (running === undefined) return false;
        const { stdout, stderr } = await runtime.execSync(running.id, ['sh', '-c', CHECK], 30_000, signal);
        last = `its files are damaged ${String(stderr)}`;
        return String(stdout) === 'whole\n';
      };
      await until(name, isWhole, PATIENCE_MS).catch(async () => {
        const { items } = await this.client.list(coreEvents, { namespace: 'default' });
        const warnings = items.filter(({ type, involvedObject }) => type === 'Warning' && involvedObject.name === name);
        throw new Error([`${name} needs a hand: ${last}`, ...warnings.map(({ message }) => message)].join('\n  '));
      });
    }
  }

  /** Deletes all pods. @throws Error unless the runtime lets go of them */
  async end(runtime: Runtime, signal: AbortSignal): Promise<void> {
    for (const name of this.#names.splice(0))
      await this.client.delete(pods, { namespace: 'default', name }, { gracePeriodSeconds: 0 });
    await until('all sandboxes are gone', async () => (await runtime.listSandboxes(signal)).length === 0, 150_000);
  }

  async #push(name: string): Promise<string> {
    this.#busybox ??= tar(await busyboxFiles(join(debianBin('trixie'), 'busybox'), AbortSignal.timeout(30_000)));
    const files = Array.from({ length: 6 }, (_, i) => [`app/${i}`, randomBytes(this.#random.below(200_000))] as const);
    const above: TarEntry[] = [
      { name: 'app', kind: 'folder' },
      ...files.map(([path, content]): TarEntry => ({ name: path, kind: 'file', content })),
      { name: 'app/sums', kind: 'file', content: Buffer.from(sums(files)) },
    ];
    const architecture = debianArchitecture(process.arch);
    return this.#registry.push({ name: `${name}:1`, architecture, layer: this.#busybox, above }).name;
  }
}

function podOf(name: string, image: string): Pod {
  const volumeMounts = ['config', 'scratch'].map((volume) => ({ name: volume, mountPath: `/${volume}` }));
  // Its flushes commit the file system's journal at odd moments, as a database's do.
  const command = ['sh', '-c', 'while :; do date | tee /scratch/now; sync /scratch/now; usleep 300000; done'];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name },
    spec: {
      nodeName: NODE,
      restartPolicy: 'Always',
      terminationGracePeriodSeconds: 0,
      containers: [{ name: 'app', image, imagePullPolicy: 'IfNotPresent', command, volumeMounts }],
      volumes: [
        { name: 'config', configMap: { name, defaultMode: 0o644 } },
        { name: 'scratch', emptyDir: {} },
      ],
    },
  };
}
