/**
 * What the kubelet does with a board's systemd, on the rack: `sudo node test/rack/kubelet.ts`, about three minutes.
 * It shuts w1 down once. For a while it runs w2's containerd with the systemd cgroup driver.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { openRack } from './harness.ts';

const LONG = { timeout: 400_000 };
t.setTimeout(2 * LONG.timeout);
const rack = await openRack('cluster', new AbortController().signal);
const LOG = '/var/lib/shutdown-order';
const kubectl = async (line: string, input?: object): Promise<string> =>
  rack.kubectl(line.split(' '), input === undefined ? undefined : JSON.stringify(input));
const on = async (board: string, script: string): Promise<string> =>
  (await rack.exec(board, ['sh', '-c', script])).trim();

async function until(what: string, check: () => Promise<boolean>): Promise<void> {
  for (const endMs = Date.now() + 60_000; !(await check().catch(() => false)); await sleep(1000))
    if (Date.now() > endMs) throw new Error(`it did not come to this: ${what}`);
}

/** A container that notes its SIGTERM after `seconds`. */
function noting(name: string, seconds: number): object {
  const script = `trap 'sleep ${seconds}; echo ${name} >>/log/order; exit' TERM; sleep 9999 & wait`;
  return {
    name,
    image: 'busybox:1',
    command: ['sh', '-c', script],
    volumeMounts: [{ name: 'log', mountPath: '/log' }],
  };
}

async function create(name: string, nodeName: string, spec: object): Promise<string> {
  const volumes = [{ name: 'log', hostPath: { path: LOG, type: 'DirectoryOrCreate' } }];
  const metadata = { name, labels: { test: 'kubelet' } };
  return kubectl('create -f - -o jsonpath={.metadata.uid}', {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { nodeName, volumes, ...spec },
  });
}

const ready = async (name: string): Promise<string> => kubectl(`wait --for=condition=Ready pod/${name} --timeout=50s`);

t.jobs = 2;
t.teardown(async () => {
  await rack.restore();
  await kubectl('delete pods -l test=kubelet --grace-period=1 --wait=false');
});

void t.test('a shutdown stops containers in order, and they run again after the boot', LONG, async (t) => {
  await on('w1', `rm -rf ${LOG}`);
  const preStop = {
    exec: { command: ['sh', '-c', 'nslookup kubernetes.default.svc.cluster.local && echo preStop >>/log/order'] },
  };
  await create('app', 'w1', {
    initContainers: [{ ...noting('sidecar', 0), restartPolicy: 'Always' }],
    containers: [{ ...noting('main', 3), lifecycle: { preStop } }],
  });
  await create('critical', 'w1', { priorityClassName: 'system-node-critical', containers: [noting('critical', 0)] });
  await Promise.all(['app', 'critical'].map(ready));
  await rack.tryExec('w1', ['systemctl', 'poweroff']);
  await until('w1 is off', async () => !(await rack.isPlugged('w1')));
  await rack.plug('w1');
  t.same((await on('w1', `cat ${LOG}/order`)).split('\n'), ['preStop', 'main', 'sidecar', 'critical']);
  const state =
    'get pod app -o jsonpath={.status.containerStatuses[0].restartCount},{.status.containerStatuses[0].ready}';
  await until('the pod runs again', async () => (await kubectl(state)) === '1,true');
});

void t.test('w2', LONG, async (t) => {
  await t.test('pods that are deleted while they start leave no shim', async (t) => {
    const brief = async (index: number): Promise<void> => {
      await create(`brief-${index}`, 'w2', { containers: [noting('main', 0)] });
      await sleep(index * 150);
      await kubectl(`delete pod brief-${index} --grace-period=1`);
    };
    await Promise.all(Array.from({ length: 8 }, async (_, index) => brief(index)));
    const surplus =
      'echo $(($(ps -e | grep -c containerd-shim) - $(ctr -n k8s.io containers ls -q \'labels."io.cri-containerd.kind"==sandbox\' | wc -l)))';
    await until('no shim is left', async () => Number(await on('w2', surplus)) <= 0);
    t.pass();
  });

  await t.test('under the systemd driver a pod has a slice with its limit, which a resize changes', async (t) => {
    const setDriver = async (isSystemd: boolean): Promise<string> =>
      on(
        'w2',
        `sed -i 's/SystemdCgroup = .*/SystemdCgroup = ${isSystemd}/' /etc/containerd/config.toml && systemctl restart containerd bramble-agent`,
      );
    await setDriver(true);
    t.teardown(async () => setDriver(false));
    const resources = (memory: string): object => ({ limits: { memory, cpu: '500m' }, requests: { memory: '16Mi' } });
    const uid = await create('whole', 'w2', { resources: resources('64Mi'), containers: [noting('main', 0)] });
    await ready('whole');
    const slice = `kubepods-burstable-pod${uid.replaceAll('-', '_')}.slice`;
    const files = `find /sys/fs/cgroup -path '*/${slice}/memory.max' -o -path '*/${slice}/memory.limit_in_bytes'`;
    const limit = async (): Promise<string> => on('w2', `${files} | xargs -r cat`);
    t.equal(await on('w2', `systemctl show --value -p MemoryMax ${slice}`), String(64 << 20));
    t.equal(await limit(), String(64 << 20), "the kernel's own figure");
    await kubectl(
      `patch pod whole --subresource=resize -p ${JSON.stringify({ spec: { resources: resources('96Mi') } })}`,
    );
    await until('the limit has grown', async () => (await limit()) === String(96 << 20));
    await kubectl('delete pod whole');
    t.equal(await limit(), '');
  });
});
