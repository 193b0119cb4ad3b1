import { lookup } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { ExecError } from './exec.ts';
import { mountFileSystem } from './mount.ts';

/** A folder that a file server exports. */
export interface NfsShare {
  readonly server: string;
  readonly path: string;
  readonly options: readonly string[];
}

const HELPER = '/sbin/mount.nfs';
const VERSIONS = ['4.2', '4.1', '4.0'];

/** The share as mount and people name it: `nas:/films`. */
export function nfsSource({ server, path }: Pick<NfsShare, 'server' | 'path'>): string {
  return `${server.includes(':') ? `[${server}]` : server}:${path}`;
}

/**
 * Mounts a share at `path`. Boards need no nfs-common, whose daemons would listen on each of them: the kernel speaks NFS 4 by
 * itself once it is told the server's address and the version. Where the package is installed, its helper does the work.
 */
export async function mountNfs(share: NfsShare, path: string, signal: AbortSignal): Promise<void> {
  const mount = async (options: readonly string[]): Promise<void> =>
    mountFileSystem({ type: 'nfs', source: nfsSource(share), path, options }, signal);
  if (existsSync(HELPER)) return mount(share.options);
  const { address } = await lookup(share.server, { order: 'ipv4first' });
  const refusals: ExecError[] = [];
  for (const options of kernelOptions(share.options, address)) {
    try {
      return await mount(options);
    } catch (error) {
      if (signal.aborted || !(error instanceof ExecError)) throw error;
      refusals.push(error);
    }
  }
  const said = refusals.at(-1)?.result.stderr.split('\n')[0] ?? '';
  throw new Error(`${said} A server that speaks NFS 3 alone needs nfs-common on this board.`, { cause: refusals[0] });
}

/** The options for each try without the helper: the version that was asked for, else those of NFS 4, newest first. */
export function kernelOptions(options: readonly string[], address: string): readonly (readonly string[])[] {
  const given = [...options.flatMap((option) => option.split(',')), `addr=${address}`];
  const open = given.filter((option) => !/^(nfs)?vers=4$/.test(option));
  if (open.some((option) => /^((nfs)?vers|minorversion)=/.test(option))) return [given];
  return VERSIONS.map((version) => [...open, `vers=${version}`]);
}
