import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, closeSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CriImages } from '../../src/host/cri/cri-images.ts';
import { PAUSE_IMAGE } from '../../src/images/pause-image.ts';
import { killProcess } from '../../src/rack/kill-process.ts';
import { GrpcChannel } from '../../src/wire/grpc/grpc-channel.ts';
import { until } from '../store/store-cluster.ts';

const TEMPLATE = join(import.meta.dirname, '../../ansible/roles/containerd/templates/config.toml.j2');

export interface BoardContainerd {
  readonly socket: string;
  readonly channel: GrpcChannel;
  /** Ends containerd, its shims and its containers at once. */
  readonly kill: () => Promise<void>;
}

interface Places {
  /** Stands for /var/lib/containerd. */
  readonly root: string;
  /** Holds the state, the log, and the `etc` and `run` that the configuration names. */
  readonly folder: string;
  /** Where containerd is, if this machine's is not wanted. */
  readonly bin?: string;
}

/** Starts a containerd with the configuration that the playbook gives to boards, in a PID namespace of its own. */
export async function startBoardContainerd({ root, folder, bin }: Places): Promise<BoardContainerd> {
  const [socket, config] = [join(folder, 'c.sock'), join(folder, 'config.toml')];
  const own = (await readFile(TEMPLATE, 'utf8'))
    .replace('{{ bramble_pause_image }}', PAUSE_IMAGE)
    .replace(/^oom_score.*/m, '')
    .replace('  sandbox_image', '  disable_apparmor = true\n$&')
    .replaceAll(/(?<=[":])\/(etc|run)\//g, `${folder}/$1/`)
    .replaceAll('/var/lib/containerd', root);
  await mkdir(folder, { recursive: true });
  await writeFile(config, own);
  const alone = ['--pdeathsig', 'KILL', 'unshare', '--pid', '--kill-child', '--mount-proc', '--propagation=slave'];
  const flags = ['--config', config, '--root', root, '--state', join(folder, 'state'), '--address', socket];
  const log = openSync(join(folder, 'containerd.log'), 'w');
  const env = { PATH: [bin ?? [], '/usr/sbin:/usr/bin'].flat().join(':') };
  const child = spawn('setpriv', [...alone, 'containerd', ...flags], { stdio: ['ignore', log, log], env });
  closeSync(log);
  const ended = once(child, 'exit');
  const channel = new GrpcChannel({ url: `unix://${socket}` });
  const kill = async (): Promise<void> => {
    channel.close();
    // unshare ends once the namespace is empty.
    const init = await readFile(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').catch(() => '');
    if (init === '') child.kill('SIGKILL');
    else killProcess(Number(init));
    await ended;
  };
  const answers = async (): Promise<boolean> =>
    child.exitCode !== null || Array.isArray(await new CriImages(channel).list(AbortSignal.timeout(5000)));
  await until('containerd answers', answers, 60_000).catch(kill);
  if (child.exitCode === null && child.signalCode === null) return { socket, channel, kill };
  channel.close();
  throw new Error(`containerd does not start: ${(await readFile(join(folder, 'containerd.log'), 'utf8')).slice(-800)}`);
}
