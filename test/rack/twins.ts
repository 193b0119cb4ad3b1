/**
 * Upstream's programs in the place of ours, or beside them, on the rack: `sudo node test/rack/twins.ts FOLDER`, about three minutes.
 * FOLDER is that of `sh test/conformance/build.sh FOLDER kubelet crictl cloud-stand-in`. It leaves the rack as it was.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import t from 'tap';
import { exec } from '../../src/host/exec.ts';
import { openRack, until as untilSo } from './harness.ts';

const LONG = { timeout: 400_000 };
t.setTimeout(3 * LONG.timeout);
const folder = process.argv[2];
if (folder === undefined) throw new Error('usage: sudo node test/rack/twins.ts <folder of test/conformance/build.sh>');
const { signal } = new AbortController();
const rack = await openRack('cluster', signal);
const PKI = '/var/lib/bramble/pki';
const SOCKET = 'unix:///run/containerd/containerd.sock';
/** Upstream's kubelet insists on three settings of the kernel, which is this machine's. The board gets files that say so. */
const KERNEL_FOR_KUBELET = `[ -e /dev/kmsg ] || ln -s /dev/null /dev/kmsg
  for one in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
    file=$(mktemp -p /run); echo \${one#*=} >$file; mount --bind $file /proc/sys/\${one%=*}
  done`;

const kubectl = async (line: string, input?: object): Promise<string> =>
  rack.kubectl(line.split(' '), input === undefined ? undefined : JSON.stringify(input));
const on = async (board: string, script: string, input?: string): Promise<string> =>
  (await rack.exec(board, ['sh', '-ec', script], input)).trim();
const until = async <T>(what: string, check: () => Promise<T | false>): Promise<T> =>
  untilSo(what, check, { timeoutMs: 60_000, everyMs: 1000, signal });
const says = async (line: string, wanted: string): Promise<boolean> =>
  until(`kubectl ${line} says ${wanted}`, async () => (await kubectl(line)).includes(wanted));
const addressOf = (board: string): string => rack.layout.boards.find(({ name }) => name === board)?.address ?? '';

async function bring(program: string, board: string): Promise<void> {
  const install = ['node', join(rack.paths.checkout, 'src/main.ts'), 'rack', 'exec', board, '--'];
  const argv = [...install, 'install', '/dev/stdin', `/usr/local/bin/${program}`];
  await exec(['sh', '-c', 'exec "$@" <"$0"', join(folder ?? '', 'bin', program), ...argv], { timeoutMs: 60_000 });
}

/** A pod that serves the ConfigMap `page`, placed by the scheduler, with a Service of its name. */
async function serve(name: string, board: string): Promise<void> {
  const container = {
    name: 'main',
    image: 'busybox:1',
    command: ['sh', '-c', 'echo serving; exec httpd -f -p 8080 -h /page'],
    readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 },
    volumeMounts: [{ name: 'page', mountPath: '/page' }],
  };
  const spec = {
    nodeSelector: { 'kubernetes.io/hostname': board },
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: 'page', configMap: { name: 'page' } }],
  };
  await kubectl('create -n twins -f -', { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { name } }, spec });
  await kubectl(`expose pod ${name} -n twins --port=80 --target-port=8080`);
  await says(`get pod ${name} -n twins -o jsonpath={.status.containerStatuses[0].ready}`, 'true');
}

await kubectl('create namespace twins');
t.teardown(async () => kubectl('delete namespace twins'));
await kubectl('create configmap page -n twins --from-literal=index.html=hello');
await serve('ours', 'w1');

await t.test('crictl shows what our kubelet runs', LONG, async (t) => {
  await bring('crictl', 'w1');
  const crictl = async (words: string): Promise<string> => on('w1', `crictl --runtime-endpoint ${SOCKET} ${words}`);
  const pod = await crictl('pods --quiet --namespace twins --name ours');
  const container = await crictl(`ps --quiet --pod ${pod} --name main`);
  t.match(await crictl(`ps --id ${container}`), /Running +main +0 +\w+ +ours +twins/);
  t.equal(await crictl(`logs ${container}`), 'serving');
  t.equal(await crictl(`exec ${container} cat /page/index.html`), 'hello');
  t.match(await crictl(`statsp --id ${pod}`), /ours/);
  await crictl(`stop --timeout 0 ${container}`);
  t.ok(await says('get pod ours -n twins -o jsonpath={.status.containerStatuses[0].restartCount}', '1'));
});

await t.test("upstream's kubelet is a Node", LONG, async (t) => {
  const user = { 'client-certificate': `${PKI}/kubelet-client.crt`, 'client-key': `${PKI}/kubelet-client.key` };
  const kubeconfig = {
    clusters: [
      {
        name: 'c',
        cluster: { server: `https://${rack.layout.apiAddress}:6443`, 'certificate-authority': `${PKI}/ca.crt` },
      },
    ],
    users: [{ name: 'u', user }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'c',
  };
  const config = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: SOCKET,
    clusterDNS: ['10.96.0.10'],
    clusterDomain: 'cluster.local',
    tlsCertFile: `${PKI}/kubelet-server.crt`,
    tlsPrivateKeyFile: `${PKI}/kubelet-server.key`,
    authentication: { x509: { clientCAFile: `${PKI}/ca.crt` } },
    // A board of the rack shares this machine's kernel and disk.
    featureGates: { KubeletInUserNamespace: true },
    failCgroupV1: false,
    failSwapOn: false,
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'memory.available': '1Mi' },
  };
  await bring('kubelet', 'w2');
  await on('w2', KERNEL_FOR_KUBELET);
  await on('w2', 'cat >/run/kubeconfig', JSON.stringify(kubeconfig));
  await on('w2', 'cat >/run/kubelet.json', JSON.stringify(config));
  t.teardown(async () =>
    on(
      'w2',
      'systemctl stop twin-kubelet || true; rm /usr/local/bin/kubelet; umount /proc/sys/vm/overcommit_memory /proc/sys/kernel/panic /proc/sys/kernel/panic_on_oops; systemctl start bramble-agent',
    ),
  );
  // The board keeps the routes and the pod network's file that the agent has made.
  const flags = `--config=/run/kubelet.json --kubeconfig=/run/kubeconfig --node-ip=${addressOf('w2')}`;
  await on(
    'w2',
    `systemctl stop bramble-agent; systemd-run --collect --unit=twin-kubelet /usr/local/bin/kubelet ${flags}`,
  );
  const version = (await on('w2', 'kubelet --version')).split(' ')[1] ?? '';
  await says('get node w2 -o jsonpath=<{.status.nodeInfo.kubeletVersion}>', `<${version}>`);

  await serve('theirs', 'w2');
  t.equal(await kubectl('logs theirs -n twins'), 'serving\n');
  t.match(await kubectl('exec theirs -n twins -- ls /var/run/secrets/kubernetes.io/serviceaccount'), /token/);
  t.ok(await says('exec ours -n twins -- wget -T 2 -qO- theirs', 'hello'), 'a pod of ours reaches it by its Service');
  t.match(await kubectl('get --raw /api/v1/nodes/w2/proxy/metrics'), /go_goroutines/);
  await kubectl('delete pod theirs -n twins');
  t.notMatch(
    await on('w2', 'journalctl -u twin-kubelet -o cat'),
    /forbidden|could not find the requested|" is invalid/,
  );
});

await t.test("upstream's cloud controller manager takes Nodes and LoadBalancers", LONG, async (t) => {
  const everywhere = async (script: string): Promise<unknown> =>
    Promise.all(rack.layout.boards.map(async ({ name }) => on(name, script)));
  const restart = `systemctl try-restart bramble-agent 'bramble-server*'`;
  const registerAnew = async (): Promise<void> => {
    await on('w2', 'systemctl stop bramble-agent');
    await until('w2 is deleted', async () => kubectl('delete node w2 --ignore-not-found').then(() => true));
    await on('w2', 'systemctl start bramble-agent');
  };
  await everywhere(`echo 'cloudProvider: external' >>/etc/bramble/config.yaml; ${restart}`);
  t.teardown(async () => {
    await everywhere(`sed -i /^cloudProvider:/d /etc/bramble/config.yaml; ${restart}`);
    await registerAnew();
    await says('get node w2', ' Ready');
  });
  await registerAnew();
  t.ok(await says('get node w2 -o jsonpath={.spec.taints[*].key}', 'node.cloudprovider.kubernetes.io/uninitialized'));
  await kubectl('expose pod ours -n twins --name=door --type=LoadBalancer --port=8080');

  const flags = `--kubeconfig=${rack.paths.kubeconfig} --cloud-provider=fake --secure-port=0 --leader-elect=false
    --allocate-node-cidrs --configure-cloud-routes --cluster-cidr=10.244.0.0/16`;
  const cloud = spawn(join(folder, 'bin/cloud-stand-in'), flags.split(/\s+/), { stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  cloud.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  try {
    t.ok(await says('get node w2 -o jsonpath={.spec.providerID}', 'fake://w2'));
    t.ok(await says('get node w2 -o jsonpath={.status.conditions[*].reason}', 'RouteCreated'));
    t.ok(await says('get service door -n twins -o jsonpath={.status.loadBalancer.ingress[*].ip}', '203.0.113.9'));
    await serve('in-the-cloud', 'w2');
    await on('w2', 'systemctl restart bramble-agent');
    t.ok(await says('exec in-the-cloud -n twins -- wget -T 2 -qO- ours', 'hello'));
    const addresses = await kubectl('get node w2 -o jsonpath={.status.addresses[*].address}');
    t.match(addresses, `${addressOf('w2')} 203.0.113.7`, 'the kubelet leaves the addresses alone');
    await kubectl('delete service door -n twins');
    t.notMatch(log, /forbidden|could not find the requested|" is invalid/);
  } catch (error) {
    t.comment(log.slice(-3000));
    throw error;
  } finally {
    cloud.kill();
  }
});
