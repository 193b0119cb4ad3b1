import type { Pod } from '../../src/api/objects.ts';
import type { Rack } from '../rack/harness.ts';
import { listIn, NAMESPACE } from './household.ts';

/** Prints a line for each thing that a pod has on a board: `mount UID`, `folder UID`, `shim PID`, and so on. */
const LOOK = String.raw`
uids() { grep -oE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' | sort -u | sed "s/^/$1 /"; }
grep /var/lib/kubelet/pods/ /proc/self/mounts | uids mount
ls /var/lib/kubelet/pods | uids folder
ls /var/lib/kubelet/sole-pods 2>/dev/null | uids record
ls /var/lib/bramble/saved | uids token
cat /proc/[0-9]*/cgroup 2>/dev/null | grep kubepods | uids process
grep -lx containerd-shim /proc/[0-9]*/comm 2>/dev/null | sed 's/^/shim /'
nft list ruleset | grep -c ${NAMESPACE} | sed 's/^/rules /'
systemctl list-units --plain --no-legend 'bramble-restart-*.timer' | sed 's/^/timer /'
`;

/** The things on the boards that belong to no pod that the API has, once the household is deleted. */
export async function leftovers(rack: Rack): Promise<string[]> {
  const pods = await listIn<Pod>(rack, '/api/v1/pods');
  const found: string[] = [];
  for (const { name } of rack.layout.boards) {
    const own = pods.filter(({ spec }) => spec?.nodeName === name);
    const lines = (await rack.exec(name, ['sh', '-c', LOOK])).split('\n').filter((line) => line !== '');
    const isOwned = (line: string): boolean =>
      own.some(({ metadata }) => line.endsWith(` ${metadata?.uid}`)) ||
      line === 'rules 0' ||
      (line.startsWith('timer') && own.length > 0) ||
      (line.startsWith('shim') && lines.filter((one) => one.startsWith('shim')).length <= own.length);
    found.push(...lines.filter((line) => !isOwned(line)).map((line) => `${name}: ${line}`));
  }
  return found;
}
