/**
 * The network's choices, each switched on by `bramble apply` on the running rack. The last step puts the settings back.
 *
 *   node test/rack/network.ts [on] [doors] [home-link] [back]
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { addressAt } from '../../src/api/address.ts';
import { boardIpv6 } from '../../src/api/ipv6-plan.ts';
import { exec } from '../../src/host/exec.ts';
import { SWITCH_NAMESPACE } from '../../src/rack/host-network.ts';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { NetworkNamespace } from '../fake/network-namespace.ts';
import { until } from './harness.ts';
import { apply, create, field, IN_HOME, rack, WAIT } from './network-stage.ts';

const PREFIX = 'fd3c:91a7:5e02::/48';
const { boards, apiAddress, serviceAddresses } = rack.layout;

const inLink = (last: number): string => addressAt(`${apiAddress}/24`, last);

const SCENES: Readonly<Record<string, () => Promise<void>>> = {
  async on() {
    await apply({
      ipv6Prefix: PREFIX,
      homeLinkNamespaces: ['home'],
      loadBalancer: `${serviceAddresses}, fd77::200-fd77::209`,
    });
    const each = 'jsonpath={range .items[*]}{.spec.podCIDRs[1]} {.status.addresses[1].address}{"\\n"}{end}';
    await until(
      'all Nodes have IPv6',
      async () => (await rack.kubectl(['get', 'nodes', '-o', each])).split('fd3c:').length === 2 * boards.length + 1,
      WAIT,
    );
  },
  doors: async () =>
    withLaptop(async (laptop) => {
      for (const [i, { name }] of boards.entries())
        await rack.exec(name, ['ip', 'address', 'replace', `fd77::${i + 10}/64`, 'dev', 'host0', 'nodad']);
      const ports = [{ port: 80, targetPort: 8080 }];
      const backend = { service: { name: 'web', port: { number: 80 } } };
      await create(
        pod('web', 'w1'),
        {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'web' },
          spec: { type: 'LoadBalancer', ipFamilyPolicy: 'RequireDualStack', selector: { app: 'web' }, ports },
        },
        {
          apiVersion: 'networking.k8s.io/v1',
          kind: 'Ingress',
          metadata: { name: 'web' },
          spec: { defaultBackend: backend },
        },
      );
      for (const door of ['service/web', 'ingress/web']) {
        const url = async (): Promise<string> => `http://[${await field(door, '.status.loadBalancer.ingress[1].ip')}]`;
        await until(`${door} answers by IPv6`, async () => (await page(laptop, await url())) === 'web', WAIT);
      }
      const address = await field('service/web', '.spec.clusterIPs[1]');
      const lookup = async (...argv: string[]): Promise<string> =>
        rack.kubectl(['exec', ...IN_HOME, 'web', '--', 'nslookup', ...argv]);
      assert.ok((await lookup('-type=AAAA', 'web.home.svc.cluster.local')).includes(address));
      assert.match(await lookup(address), /web\.home\.svc/);
      const board = boardIpv6(PREFIX, boards.find(({ name }) => name === 'w1')?.address ?? '');
      assert.equal(await rack.exec('w2', ['curl', '-sSm', '20', `http://[${board}]:18080`]), 'web');
    }),
  'home-link': async () =>
    withLaptop(async (laptop) => {
      const flags = `-k -C /dev/null -p 0 -u root --pid-file --no-ping -9 -i eth0 --dhcp-range=${inLink(230)},${inLink(239)}`;
      const dnsmasq = spawn('ip', [...laptop.prefix.slice(1), 'dnsmasq', ...flags.split(' ')], { stdio: 'inherit' });
      try {
        const config = JSON.stringify({ type: 'macvlan', ipam: { type: 'dhcp' } });
        await create({
          apiVersion: 'k8s.cni.cncf.io/v1',
          kind: 'NetworkAttachmentDefinition',
          metadata: { name: 'lan' },
          spec: { config },
        });
        const seen = [];
        for (const board of ['w1', 'w2']) {
          await create(pod('hass', board, { 'k8s.v1.cni.cncf.io/networks': 'lan' }));
          const status = async (): Promise<{ ips: string[] }[]> =>
            JSON.parse(
              await field('pod/hass', '.metadata.annotations.k8s\\.v1\\.cni\\.cncf\\.io/network-status'),
            ) as [];
          const [address] = (await until('the pod has a lease', status, WAIT))[1]?.ips ?? [];
          await until(
            'the laptop reaches it',
            async () => (await page(laptop, `http://${address}:8080`)) === 'hass',
            WAIT,
          );
          await rack.kubectl(['exec', ...IN_HOME, 'hass', '--', 'nslookup', 'kubernetes.default.svc.cluster.local']);
          await rack.kubectl(['delete', ...IN_HOME, 'pod/hass']);
          await assert.rejects(page(laptop, `http://${address}:8080`));
          seen.push(address);
        }
        assert.equal(seen[0], seen[1]);
      } finally {
        dnsmasq.kill();
      }
    }),
  async back() {
    await rack.kubectl(['delete', 'namespace', 'home', '--ignore-not-found']);
    await rack.kubectl(['delete', 'service', 'bramble-ingress', '--namespace', 'kube-system', '--ignore-not-found']);
    for (const { name } of boards) await rack.exec(name, ['ip', 'address', 'flush', 'to', 'fd77::/64']);
    await apply({});
    // The CNI plugin behind `hostPort` leaves a table of its own.
    assert.doesNotMatch(await rack.exec('w1', ['nft', 'list', 'tables', 'ip6']), /bramble/);
  },
};

/** A machine on the rack's link, whose own IPv6 network is fd77::/64. */
async function withLaptop(use: (laptop: NetworkNamespace) => Promise<void>): Promise<void> {
  const laptop = new NetworkNamespace(`laptop${process.pid}`);
  try {
    await exec([
      'ip',
      '-n',
      SWITCH_NAMESPACE,
      'link',
      'add',
      laptop.name,
      'up',
      'master',
      'rack0',
      'type',
      'veth',
      'peer',
      'name',
      'eth0',
      'netns',
      laptop.name,
    ]);
    laptop.run(`ip address add ${inLink(229)}/24 dev eth0`);
    laptop.run('ip address add fd77::1/64 dev eth0 nodad');
    laptop.run('ip link set eth0 up');
    await use(laptop);
  } finally {
    laptop.delete();
  }
}

async function page(from: NetworkNamespace, url: string): Promise<string> {
  return (await exec([...from.prefix, 'curl', '--noproxy', '*', '-sSm', '3', url])).stdout;
}

/** A web server that answers with its name. */
function pod(name: string, nodeName: string, annotations: object = {}): object {
  const command = ['sh', '-c', `mkdir /www; printf ${name} >/www/index.html; exec httpd -f -p 8080 -h /www`];
  const ports = name === 'web' ? [{ containerPort: 8080, hostPort: 18_080 }] : [];
  const containers = [{ name, image: BUSYBOX_IMAGE, command, ports }];
  const metadata = { name, labels: { app: name }, annotations };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName, terminationGracePeriodSeconds: 1, containers } };
}

const asked = process.argv.slice(2);
for (const name of asked.length > 0 ? asked : Object.keys(SCENES)) {
  const scene = SCENES[name];
  if (scene === undefined) throw new Error(`there is no scene "${name}"`);
  await scene();
  process.stdout.write(`ok ${name}\n`);
}
