/** The shelf lies in a box until all its certificates are dead, and wakes behind a router with another network. Then it moves back. */
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readControlKeys } from '../../../src/bootstrap/authorities.ts';
import { boardFiles } from '../../../src/bootstrap/board-files.ts';
import { loadKubeconfig } from '../../../src/client/kubeconfig.ts';
import { exec, execAny } from '../../../src/host/exec.ts';
import { createSigningRequest, readCertificate, signRequest } from '../../../src/pki/pki.ts';
import { SWITCH_NAMESPACE } from '../../../src/rack/host-network.ts';
import { boardPaths } from '../../../src/rack/rack-paths.ts';
import { readState, writeState } from '../../../src/rack/rack-state.ts';
import { startBoards } from '../../../src/rack/start-boards.ts';
import { leavesOf, remake } from '../board-pki.ts';
import { until } from '../harness.ts';
import {
  ALL,
  BRAMBLE,
  folder,
  IN_LIFE,
  rack,
  readData,
  say,
  signal,
  untilMembers,
  WAIT,
  WORKERS,
  writeData,
} from './stage.ts';

const DAY_MS = 86_400_000;
const KEYS = join(folder, 'bramble-keys');
const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'life', name: 'web' },
  spec: { type: 'LoadBalancer', selector: { app: 'app' }, ports: [{ port: 80, targetPort: 8080 }] },
};

export async function moveHouse(): Promise<void> {
  const sum = await writeData();
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify(SERVICE));
  const address = await until('the Service has an address', serviceAddress, WAIT);
  // As `bramble flash` leaves them: the keys on the laptop, and no token on a worker.
  await cp(join(boardPaths(rack.paths, 'c1').persistent, 'bramble/pki'), boardFiles(KEYS).pki, { recursive: true });
  const forget = 'cp -p $0 $0.kept && sed -i /^token:/d $0 && sync';
  for (const name of WORKERS) await rack.exec(name, ['sh', '-c', forget, '/etc/bramble/config.yaml']);
  await rack.pull(...ALL);
  for (const name of ALL)
    for (const leaf of await leavesOf(rack, name)) await remake(rack, 'c1', leaf, Date.now() - 730 * DAY_MS, 365);
  await ageKubeconfig(730);
  await wakeIn('10.78.0', address);
  assert.equal(await readData(), sum);

  await ageKubeconfig(300);
  assert.match(
    await until('a board renews it', async () => /was renewed/.exec(await onLaptop('status'))?.[0], WAIT),
    /renewed/,
  );
  await rack.pull(...ALL);
  await wakeIn('10.77.0', address);
  assert.equal(await readData(), sum);
  for (const name of WORKERS) await rack.exec(name, ['sh', '-c', 'mv $0.kept $0', '/etc/bramble/config.yaml']);
}

/** Lays the rack's network anew, and waits until the laptop, the Nodes and the Service are in it. */
async function wakeIn(network: string, address: string): Promise<void> {
  const state = await readState(rack.paths);
  assert(state !== undefined);
  const options = { ...state.options, subnet: `${network}.0/24` };
  await startBoards(rack.paths, options, join(rack.paths.bases, state.base), () => undefined, signal);
  await writeState(rack.paths, { ...state, options });
  say(`the boards are on in ${options.subnet}`);
  await exec(['ip', '-n', SWITCH_NAMESPACE, 'address', 'add', `${network}.200/24`, 'dev', 'rack0']);
  const serves = ['curl', '-sk', '--noproxy', '*', '--max-time', '2', `https://${network}.10:6443/version`];
  await until('the floating address serves', async () => (await execAny(serves)).code === 0, WAIT);
  say('the floating address serves');
  const hasFollowed = async (): Promise<boolean> => {
    await onLaptop('claim', 'list');
    return (await readFile(rack.paths.kubeconfig, 'utf8')).includes(`https://${network}.`);
  };
  await until('the kubeconfig follows', hasFollowed, WAIT);
  const addresses = ['get', 'nodes', '-o', 'jsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}'];
  const wanted = rack.layout.boards.map((board) => board.address.replace(/^\d+\.\d+\.\d+/, network)).join(' ');
  await until('all Nodes have new addresses', async () => (await rack.kubectl(addresses)) === wanted, WAIT);
  await untilMembers();
  const moved = address.replace(/^\d+\.\d+\.\d+/, network);
  await until(`the Service has ${moved}`, async () => (await serviceAddress()) === moved, WAIT);
  const ask = ['curl', '-sf', '--noproxy', '*', '--max-time', '2', `http://${moved}/hostname`];
  await until('the app answers there', async () => (await execAny(ask)).code === 0, WAIT);
  say(`the app answers at ${moved}`);
}

/** The laptop is in the switch's namespace, and so in the boards' network alone. */
async function onLaptop(...argv: string[]): Promise<string> {
  const command = ['ip', 'netns', 'exec', SWITCH_NAMESPACE, 'env', '-C', folder, `KUBECONFIG=${rack.paths.kubeconfig}`];
  const { stdout, stderr } = await execAny([...command, ...BRAMBLE, ...argv], WAIT);
  say(`$ bramble ${argv.join(' ')}\n${stderr}${stdout}`);
  return stderr;
}

/** Gives the kubeconfig a certificate that was made so many days ago. */
async function ageKubeconfig(days: number): Promise<void> {
  const { kubeconfig } = rack.paths;
  const { cert = '', key = '' } = await (await loadKubeconfig(kubeconfig)).load();
  const authority = (await readControlKeys(boardFiles(KEYS)))?.cluster;
  assert(authority !== undefined);
  const request = await createSigningRequest(key, readCertificate(cert).subject);
  const old = await signRequest(request, {
    authority,
    usages: ['client'],
    nowMs: Date.now() - days * DAY_MS,
    lifetimeMs: 365 * DAY_MS,
  });
  await writeFile(kubeconfig, (await readFile(kubeconfig, 'utf8')).replace(btoa(cert), btoa(old)));
}

async function serviceAddress(): Promise<string | undefined> {
  return (
    (await rack.kubectl([
      'get',
      'service',
      'web',
      ...IN_LIFE,
      '-o',
      'jsonpath={.status.loadBalancer.ingress[0].ip}',
    ])) || undefined
  );
}
