/**
 * The network's choices, each switched on by `bramble apply` on the running rack. The last step puts the settings back.
 *
 *   node test/rack/network.ts [ipv6] [doors] [home-link] [back]
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { openRack, until } from './harness.ts';

const { signal } = new AbortController();
const WAIT = { timeoutMs: 90_000, everyMs: 1_000, signal };
const PREFIX = 'fd3c:91a7:5e02::/48';
const rack = await openRack('boards', signal);
const { boards, apiAddress, serviceAddresses } = rack.layout;

const SCENES: Readonly<Record<string, () => Promise<void>>> = {
  async ipv6() {
    await apply({ ipv6Prefix: PREFIX });
    const each = 'jsonpath={range .items[*]}{.spec.podCIDRs[1]} {.status.addresses[1].address}{"\\n"}{end}';
    await until(
      'all Nodes have IPv6',
      async () => (await rack.kubectl(['get', 'nodes', '-o', each])).split('fd3c:').length === 2 * boards.length + 1,
      WAIT,
    );
  },
  async back() {
    await apply({});
    assert.equal(await rack.exec('w1', ['nft', 'list', 'tables', 'ip6']), '');
  },
};

async function apply(settings: object): Promise<void> {
  const file = join(rack.paths.kubeconfig, '../network.yaml');
  const evictionHard = 'memory.available<100Mi,pid.available<5%';
  const roles = Object.fromEntries(boards.map(({ name, role }) => [name, { role }]));
  await writeFile(
    file,
    JSON.stringify({ api: apiAddress, loadBalancer: serviceAddresses, evictionHard, boards: roles, ...settings }),
  );
  const main = join(import.meta.dirname, '../../src/main.ts');
  const options = { timeoutMs: 600_000, env: { KUBECONFIG: rack.paths.kubeconfig } };
  process.stdout.write((await exec([process.execPath, main, 'apply', file, '--yes', '--hold', '1'], options)).stdout);
}

const asked = process.argv.slice(2);
for (const name of asked.length > 0 ? asked : Object.keys(SCENES)) {
  const scene = SCENES[name];
  if (scene === undefined) throw new Error(`there is no scene "${name}"`);
  await scene();
  process.stdout.write(`ok ${name}\n`);
}
