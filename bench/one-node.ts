import { type ChildProcess, execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import type { Pod } from '../src/api/objects.ts';
import { type Maker, twin, type TwinCluster } from '../test/cli/twin/twin-cluster.ts';
import { BUSYBOX, type Containerd } from '../test/contract/cri-containerd.ts';

export const NODE = 'bench';
const NODE_IP = '192.0.2.7';
/** Upstream's kubelet would set these for the whole machine. It finds them as it wants them. */
const SYSCTLS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

/** Makes the namespaces of `isApart()` a place where a kubelet changes nothing of the machine. */
export function prepareNamespaces(): void {
  const run = (text: string): void => void execFileSync('sh', ['-ec', text]);
  run(`ip link set lo up; ip address add ${NODE_IP}/24 dev lo`);
  run('for dir in /run /var/lib /var/log; do mount -t tmpfs tmpfs $dir; done');
  for (const [name, value] of Object.entries(SYSCTLS))
    run(`file=$(mktemp -p /run); echo ${value} >$file; mount --bind $file /proc/sys/${name}`);
  if (!existsSync('/run/netns')) mkdirSync('/run/netns');
}

/** Starts a maker's kubelet for the Node `bench`. Logs of pods go to the cluster's folder. */
export async function startKubelet(
  cluster: TwinCluster,
  maker: Maker,
  port: number,
  { socket, cgroupRoot }: Containerd,
): Promise<ChildProcess> {
  const { file } = cluster;
  for (const controller of existsSync('/sys/fs/cgroup/cgroup.controllers') ? [''] : readdirSync('/sys/fs/cgroup'))
    mkdirSync(`/sys/fs/cgroup/${controller}${cgroupRoot}`, { recursive: true });
  if (mkdirSync(file('pod-logs'), { recursive: true }) !== undefined) symlinkSync(file('pod-logs'), '/var/log/pods');
  const subject = { commonName: `system:node:${NODE}`, organizations: ['system:nodes'] };
  const flags = [
    `--kubeconfig=${await cluster.kubeconfig('kubelet', port, subject)}`,
    `--hostname-override=${NODE}`,
    `--node-ip=${NODE_IP}`,
    `--container-runtime-endpoint=unix://${socket}`,
    `--root-dir=${file(`kubelet-${maker}`)}`,
    `--cgroup-root=${cgroupRoot}`,
    '--cluster-dns=10.96.0.10',
    '--eviction-hard=memory.available<1Mi',
    `--tls-cert-file=${file('api.crt')}`,
    `--tls-private-key-file=${file('api.key')}`,
    `--client-ca-file=${file('ca.crt')}`,
  ];
  if (maker === 'bramble') return cluster.start('kubelet-bramble', 'bramble', ['kubelet', ...flags]);
  const config = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    failCgroupV1: false,
    failSwapOn: false,
    imageGCHighThresholdPercent: 100,
  };
  writeFileSync(file('kubelet.json'), JSON.stringify(config));
  return cluster.start('kubelet-upstream', twin('kubelet'), [...flags, `--config=${file('kubelet.json')}`]);
}

/** A pod that does nothing, and ends at once. */
export function smallPod(name: string, nodeName: string): Pod {
  const command = ['sh', '-c', "trap 'exit 0' TERM; sleep 86400 & wait"];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name, labels: { app: 'bench' } },
    spec: { nodeName, containers: [{ name: 'main', image: BUSYBOX, command }] },
  };
}

/** Ends the cluster. Kubelets leave their folders mounted. */
export async function closeNode(cluster: TwinCluster, containerd: Containerd): Promise<void> {
  await containerd.close();
  const mounts = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '');
  for (const path of mounts.filter((one) => one.startsWith(`${cluster.folder}/`)).toReversed())
    spawnSync('umount', ['--lazy', path]);
  await cluster.close();
}
