import type { Home } from '../homelab/home.ts';

/** Somebody with claims and pods in a namespace of their own. */
export class Tenant {
  readonly #home: Home;
  readonly #namespace: string;

  constructor(home: Home, namespace: string) {
    this.#home = home;
    this.#namespace = namespace;
  }

  async kubectl(words: string, input?: string): Promise<string> {
    return this.#home.kubectl(`-n ${this.#namespace} ${words}`, input);
  }

  /** Waits until kubectl prints this. */
  async sees(words: string, wanted: RegExp): Promise<void> {
    await this.#home.until(`kubectl ${words} says ${wanted}`, async () => {
      const said = await this.kubectl(words);
      if (!wanted.test(said)) throw new Error(said);
      return true;
    });
  }

  async apply(apiVersion: string, kind: string, name: string, spec: object): Promise<void> {
    const text = JSON.stringify({ apiVersion, kind, metadata: { name }, spec });
    await this.#home.until(`${kind} ${name} is taken`, async () => this.kubectl('apply -f -', text));
  }

  /** Makes a claim, or lets it grow. */
  async claim(name: string, storageClassName: string, mib: number, more: object = {}): Promise<void> {
    const spec = { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: `${mib}Mi` } } };
    await this.apply('v1', 'PersistentVolumeClaim', name, { ...spec, ...more });
  }

  /** Runs a script in a pod as soon as that can be done; gives what it printed. */
  async shell(pod: string, script: string): Promise<string> {
    return this.#home.until(`${pod} runs`, async () => this.#home.run(`-n ${this.#namespace} exec ${pod}`, script));
  }

  async arrive(): Promise<void> {
    await this.apply('v1', 'Namespace', this.#namespace, {});
  }

  /** Deletes all, and waits until no volume is left, and nothing is mounted for one on any board. */
  async leave(): Promise<void> {
    await this.kubectl(`delete namespace ${this.#namespace} --wait=false`);
    await this.sees('get namespaces,persistentvolumes', new RegExp(`^(?![^]*\\b${this.#namespace}\\b)`));
    const { rack } = this.#home;
    for (const { name } of rack.layout.boards)
      await this.#home.until(
        `${name} has unmounted all`,
        async () => (await volumeMounts(this.#home, name)).length === 0,
      );
  }
}

/** The spec of a pod that has each volume at `/NAME`. A text names a claim. */
export function podSpec(volumes: Readonly<Record<string, string | object>>, script = 'sleep 9999'): object {
  const volumeMounts = Object.keys(volumes).map((name) => ({ name, mountPath: `/${name}` }));
  const image = { image: 'docker.io/library/busybox:1', imagePullPolicy: 'Never' };
  return {
    terminationGracePeriodSeconds: 1,
    securityContext: { runAsUser: 1000, fsGroup: 2000 },
    containers: [{ name: 'shell', ...image, command: ['sh', '-c', script], volumeMounts }],
    volumes: Object.entries(volumes).map(([name, source]) => ({
      name,
      ...(typeof source === 'string' ? { persistentVolumeClaim: { claimName: source } } : source),
    })),
  };
}

/** The places at which a board has claims and drivers' volumes mounted. */
export async function volumeMounts({ rack }: Home, board: string): Promise<readonly string[]> {
  const places = await rack.exec(board, ['findmnt', '--raw', '--output', 'TARGET']);
  return places.split('\n').filter((place) => /^\/var\/lib\/kubelet\/.*kubernetes\.io.(csi|local-volume)/.test(place));
}
