import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ApiClient } from '../../src/client/api-client.ts';
import { exec } from '../../src/host/exec.ts';
import { ociArchive } from '../../src/images/oci-archive.ts';
import { pauseImage } from '../../src/images/pause-image.ts';
import { defaultParts } from '../../src/kubelet/default-parts.ts';
import type { KubeletParts } from '../../src/kubelet/kubelet-parts.ts';
import { runKubeletWith } from '../../src/kubelet/run-kubelet.ts';
import { freeLeftoverAddresses } from '../../src/network/address-leftovers.ts';
import { cniConfig } from '../../src/network/cni-config.ts';
import { createLog, silentLog } from '../../src/process/log.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { type BoardContainerd, startBoardContainerd } from '../contract/board-containerd.ts';
import { ForgetfulDisk } from '../fake/forgetful-disk.ts';
import { testParts } from '../kubelet/test-parts.ts';
import { NODE } from './pod-load.ts';

const FOLDER = '/run/board';
const AT_BOOT = join(import.meta.dirname, '../../ansible/roles/containerd/files/after-power-cut.conf');
const MOUNTS = ['/var/lib', '/var/log', '/run'];

interface CutBoardOptions {
  readonly disk: string;
  readonly seed: number;
  /** Has Debian 13's containerd. */
  readonly bin: string;
  readonly cgroupRoot: string;
  readonly client: ApiClient;
}

/**
 * A board whose /var/lib and /var/log are on a ForgetfulDisk, with containerd and the kubelet. It mounts over these folders
 * and /run, so this process needs a mount namespace of its own.
 */
export class CutBoard {
  readonly #options: CutBoardOptions;
  readonly #disk: ForgetfulDisk;
  #containerd: BoardContainerd | undefined;
  #kubelet: { readonly stop: AbortController; readonly ended: Promise<unknown> } | undefined;

  constructor(options: CutBoardOptions) {
    this.#options = options;
    this.#disk = new ForgetfulDisk(options.disk, options.seed);
  }

  /** Makes the card with the pause image on it, as the playbook leaves it. */
  async install(): Promise<void> {
    await this.#disk.create(2048);
    await this.mount();
    const { socket } = await this.#startContainerd();
    await writeFile('/run/pause.tar', ociArchive([pauseImage(debianArchitecture(process.arch))]));
    await exec(['ctr', '-a', socket, '-n', 'k8s.io', 'images', 'import', '/run/pause.tar']);
    await exec(['sync', '--file-system', '/var/lib']);
  }

  async mount(): Promise<void> {
    const script = `mkdir -p "$0/lib" "$0/log"; mount --bind "$0/lib" /var/lib; mount --bind "$0/log" /var/log
      mount -t tmpfs tmpfs /run; mount --make-shared /var/lib`;
    await exec(['sh', '-ec', script, this.#options.disk]);
    await exec(['systemd-tmpfiles', '--remove', '--boot', AT_BOOT]);
    await mkdir(join(FOLDER, 'etc/cni/net.d'), { recursive: true });
    const network = cniConfig({ podCidrs: ['10.211.7.0/24'], mtu: 1500, hasIptables: false });
    await writeFile(join(FOLDER, 'etc/cni/net.d/10-bramble.conflist'), JSON.stringify(network));
  }

  /** Starts containerd and the kubelet. */
  async start(): Promise<KubeletParts> {
    const { client, cgroupRoot } = this.#options;
    // The pod network does this every few minutes.
    await freeLeftoverAddresses(new Set(), Date.now() + 3_600_000);
    const { channel, socket } = await this.#startContainerd();
    const real = defaultParts(channel, process.env['BRAMBLE_LOG_LEVEL'] ? createLog('kubelet') : silentLog);
    const idle = testParts(real.runtime, real.images);
    const parts = { ...real, restartTimer: idle.restartTimer, runServer: idle.runServer.bind(idle) };
    const server = { address: '127.0.0.1', port: 10_250, certFile: '', keyFile: '', clientCaFile: '' };
    const dns = { clusterDns: ['10.96.0.10'], clusterDomain: 'cluster.local', resolvConf: '/dev/null' };
    const own = { nodeName: NODE, nodeIps: ['192.0.2.7'], staticPodDir: join(FOLDER, 'manifests'), evictionHard: {} };
    const stop = new AbortController();
    const ended = runKubeletWith(
      parts,
      { ...own, ...dns, client, server, cgroupRoot, runtimeEndpoint: `unix://${socket}` },
      stop.signal,
    ).catch(() => undefined);
    this.#kubelet = { stop, ended };
    return parts;
  }

  /** The disk fails first, so that no program gets to tidy up. `others` ends the rest of what uses it. */
  async cut(others: () => Promise<void>): Promise<void> {
    await this.#disk.fail();
    this.#kubelet?.stop.abort();
    await Promise.all([this.#containerd?.kill(), others()]);
    await this.#kubelet?.ended;
    [this.#containerd, this.#kubelet] = [undefined, undefined];
    await exec(['umount', '--lazy', '--no-canonicalize', ...MOUNTS]);
    await this.#disk.restart();
  }

  async #startContainerd(): Promise<BoardContainerd> {
    this.#containerd = await startBoardContainerd({
      root: '/var/lib/containerd',
      folder: FOLDER,
      bin: this.#options.bin,
    });
    return this.#containerd;
  }
}
