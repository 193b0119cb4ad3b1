import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../host/exec.ts';
import { readFileIfThere } from '../host/file.ts';
import { CNI_NETWORK, CNI_PLUGINS } from './cni-config.ts';

/** The runtime's CNI library keeps a file here for each interface, from its ADD to its DEL. */
const RESULTS = '/var/lib/cni/results';

interface Attachment {
  readonly containerId?: string;
  readonly ifName?: string;
  readonly capabilityArgs?: { readonly portMappings?: readonly unknown[] | null };
  readonly result?: { readonly cniVersion?: string; readonly interfaces?: readonly { readonly sandbox?: string }[] };
}

/**
 * Has the plugin `portmap` write the rules of running pods' host ports again. The runtime calls it only when a sandbox starts, so a
 * flushed packet filter would lack them until then. Rules that are there stay as they are.
 */
export async function restoreHostPorts(prefix: readonly string[], signal: AbortSignal): Promise<void> {
  const names = await readdir(RESULTS).catch(() => []);
  for (const path of names.filter((name) => name.startsWith(`${CNI_NETWORK}-`)).map((name) => join(RESULTS, name))) {
    const { containerId = '', ifName = '', capabilityArgs, result } = await readAttachment(path);
    const portMappings = capabilityArgs?.portMappings ?? [];
    const netns = result?.interfaces?.find(({ sandbox }) => sandbox !== undefined)?.sandbox;
    // A pulled plug leaves the file, and not the namespace.
    if (portMappings.length === 0 || netns === undefined || !existsSync(netns)) continue;
    const config = { cniVersion: result?.cniVersion, name: CNI_NETWORK, type: 'portmap' };
    const input = JSON.stringify({ ...config, runtimeConfig: { portMappings }, prevResult: result });
    const about = { CNI_CONTAINERID: containerId, CNI_IFNAME: ifName, CNI_NETNS: netns, CNI_PATH: CNI_PLUGINS };
    const portmap = async (command: string): Promise<unknown> =>
      exec([...prefix, `${CNI_PLUGINS}/portmap`], { input, env: { ...about, CNI_COMMAND: command }, signal });
    await portmap('ADD');
    // The pod has ended meanwhile, and its rules would hide the port's next pod.
    if (!existsSync(path)) await portmap('DEL');
  }
}

/** A file that is being written, or that a pulled plug has cut short, counts as empty. */
async function readAttachment(path: string): Promise<Attachment> {
  try {
    return JSON.parse((await readFileIfThere(path)) ?? '') as Attachment;
  } catch {
    return {};
  }
}
