import { join } from 'node:path';
import { readFileIfThere } from '../../host/file.ts';
import type { Check, Patient } from './board-checks.ts';

/** NetworkManager keeps the routes of several border routers since this version. */
const MANAGER_MIN = [1, 42] as const;

/** Matter controllers on the host's network reach Thread devices by routes that border routers announce (RFC 4191). */
export function threadRoutes({ root, run }: Patient): Check {
  const read = async (path: string): Promise<string | undefined> =>
    (await readFileIfThere(join(root, 'proc', path)))?.trim();
  /** Settings of the default route's interface that must change, as `sysctl` takes them; undefined when the kernel does not listen to routers. */
  const wrong = async (): Promise<readonly string[] | undefined> => {
    const device = /^(\S+)\t00000000\t/m.exec((await read('net/route')) ?? '')?.[1];
    const at = `net/ipv6/conf/${device}`;
    const [accept, forwarding, length] = await Promise.all(
      ['accept_ra', 'forwarding', 'accept_ra_rt_info_max_plen'].map(async (name) => read(`sys/${at}/${name}`)),
    );
    if (accept === '0') return undefined;
    return [
      ...(accept === '1' && forwarding === '1' ? [`${at}/accept_ra=2`] : []),
      ...(Number(length ?? 64) < 64 ? [`${at}/accept_ra_rt_info_max_plen=64`] : []),
    ];
  };
  return {
    name: 'routes to Thread devices are learned',
    async find() {
      const settings = await wrong();
      if (settings?.length === 0) return undefined;
      if (settings !== undefined)
        return {
          text: 'the kernel ignores the routes of Thread border routers',
          next: `sudo sysctl ${settings.join(' ')}`,
        };
      const [, major, minor] = /^(\d+)\.(\d+)/.exec((await run(['NetworkManager', '--version'])).stdout) ?? [];
      if (Number(major) !== MANAGER_MIN[0] || Number(minor) >= MANAGER_MIN[1]) return undefined;
      const text = `NetworkManager ${major}.${minor} keeps the route of one Thread border router only`;
      return { text, next: `install NetworkManager ${MANAGER_MIN.join('.')} or later` };
    },
    async fix() {
      for (const setting of (await wrong()) ?? []) await run(['sysctl', setting]);
      return undefined;
    },
  };
}
