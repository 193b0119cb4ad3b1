import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Pod } from '../../src/api/objects.ts';
import type { ApiClient } from '../../src/client/api-client.ts';
import { configMaps, secrets } from '../../src/client/resources.ts';
import { until } from '../controller/real-cluster.ts';

/** The bridge that pods are on. */
export const BRIDGE = { name: 'pods', address: '10.244.255.254' };

const IN_POD = `ip link add eth0 type veth peer name "$1" netns $PPID && nsenter -n -t $PPID ip link set "$1" master ${BRIDGE.name} up &&
  ip address add "$2/16" dev eth0 && ip link set eth0 up && ip route add default via ${BRIDGE.address} && shift 2 && exec "$@"`;
/** Stands in for CoreDNS, of which one test wants any answer: sends each question back, marked as an answer. */
const NAME_SERVER = `const socket = require('node:dgram').createSocket('udp4').bind(53);
  socket.on('message', (message, { port, address }) => socket.send(message.fill(message[2] | 128, 2, 3), port, address));`;

/** Runs the suite's echo server for each pod: a plain process in a network namespace of its own, at the pod's address. */
export class SimulatedPods {
  readonly #client: ApiClient;
  readonly #echo: string;
  readonly #folder: string;
  readonly #running = new Map<string, ChildProcess | undefined>();

  constructor(client: ApiClient, echo: string, folder: string) {
    this.#client = client;
    this.#echo = echo;
    this.#folder = folder;
  }

  /** Starts the pod's program unless it runs already. */
  async start({ metadata: { namespace = '', name = '', uid = '' } = {}, spec, status }: Pod): Promise<void> {
    if (this.#running.has(uid)) return;
    this.#running.set(uid, undefined);
    const { image = '', env = [], volumeMounts = [] } = spec?.containers[0] ?? {};
    const root = join(this.#folder, uid);
    for (const { name: volume, mountPath } of volumeMounts) {
      const { secret, configMap } = spec?.volumes?.find((one) => one.name === volume) ?? {};
      const read = async (): Promise<{ data?: Record<string, string> }> =>
        secret === undefined
          ? this.#client.get(configMaps, namespace, configMap?.name ?? '')
          : this.#client.get(secrets, namespace, secret.secretName ?? '');
      if ((secret ?? configMap) === undefined) continue;
      await until(async () => read().then(Boolean, () => false), 120_000);
      const { data = {} } = await read();
      for (const { key, path } of (secret ?? configMap)?.items ??
        Object.keys(data).map((one) => ({ key: one, path: one }))) {
        await mkdir(dirname(join(root, mountPath, path)), { recursive: true });
        await writeFile(join(root, mountPath, path), data[key] ?? '', secret === undefined ? 'utf8' : 'base64');
      }
    }
    const variables = env.map(({ name: key, value, valueFrom }) => [
      key,
      value?.replace(/^\//, `${root}/`) ?? (valueFrom?.fieldRef?.fieldPath === 'metadata.name' ? name : namespace),
    ]);
    const program = image.includes('coredns') ? [process.execPath, '-e', NAME_SERVER] : [this.#echo];
    const argv = ['--net', 'sh', '-c', IN_POD, 'sh', `pod${uid.slice(0, 8)}`, status?.podIP ?? '', ...program];
    const own = { PATH: process.env['PATH'], ...(Object.fromEntries(variables) as object) };
    if (this.#running.has(uid)) this.#running.set(uid, spawn('unshare', argv, { stdio: 'ignore', env: own }));
  }

  end(uid: string): void {
    this.#running.get(uid)?.kill('SIGKILL');
    this.#running.delete(uid);
  }

  endAll(): void {
    for (const uid of this.#running.keys()) this.end(uid);
  }
}
