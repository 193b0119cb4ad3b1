import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { Pod } from '../../src/api/objects.ts';
import { isPodReady } from '../../src/api/pod-facts.ts';
import { debianArchitecture, ensureBaseTree } from '../../src/rack/base-tree.ts';
import { busyboxFiles } from '../../src/rack/rack-images.ts';
import { CountingRegistry } from '../fake/counting-registry.ts';
import { type Day, during, hasTwoPlaces, type Stage, WITHOUT_FIRST } from './day.ts';
import { listIn, NAMESPACE, template } from './household.ts';

const OWN = `${NAMESPACE}-far`;
const PASSWORD = 'ada:word';
/** Boards pull ahead two to four minutes after a pod was made, and try again a minute later. */
const AHEAD_SECONDS = 360;
const READY_SECONDS = 30;

/** An app with a private `latest` image. */
function objects({ first }: Stage, host: string, image: string): string {
  const metadata = { namespace: OWN, name: 'far' };
  const stringData = { '.dockerconfigjson': JSON.stringify({ auths: { [host]: { auth: btoa(PASSWORD) } } }) };
  const pod = template(
    'far',
    first,
    'exec sleep 99999',
    { image, imagePullPolicy: 'Always' },
    { imagePullSecrets: [{ name: 'far' }] },
  );
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: OWN } },
    { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/dockerconfigjson', stringData },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: { app: 'far' } }, template: pod },
    },
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

async function failOver(stage: Stage, registry: CountingRegistry, reference: string): Promise<void> {
  const { rack, all, first, until } = stage;
  const runsOn = async (boards: readonly string[]): Promise<boolean> =>
    (await listIn<Pod>(rack, `/api/v1/namespaces/${OWN}/pods`)).some(
      (pod) => isPodReady(pod) && boards.includes(pod.spec?.nodeName ?? ''),
    );
  const others = all.filter((board) => board !== first);
  await until('the app runs', async () => runsOn([first]), 120);
  const has = async (board: string): Promise<boolean> =>
    (await rack.exec(board, ['ctr', '-n', 'k8s.io', 'images', 'ls', '-q'])).includes(reference);
  const isAhead = async (): Promise<boolean> => {
    await stage.last(4);
    return (await Promise.all(others.map(has))).includes(true);
  };
  await until('a standby board has the image', isAhead, AHEAD_SECONDS);
  const { hostAddress, prefixLength } = rack.layout;
  const dead = [
    `oifname host0 ip daddr != { ${hostAddress}/${prefixLength}, 10.244.0.0/16, 224.0.0.0/4 } drop`,
    `ip daddr ${hostAddress} th dport { 53, ${registry.host.split(':')[1]} } drop`,
  ].join('; ');
  const chains = ['output', 'forward'].map((hook) => `chain ${hook} { type filter hook ${hook} priority 0; ${dead}; }`);
  const cut = [`nft 'table ip no-internet { ${chains.join('; ')}; }'`, 'nft delete table ip no-internet'] as const;
  await during(stage, all, cut, async () => {
    await stage.last(10);
    await rack.pull(first);
    await until('the app runs on another board', async () => runsOn(others), READY_SECONDS);
  });
  const counts = [...registry.fetches.values()];
  if (counts.some((count) => count !== 1)) throw new Error(`the registry sent its blobs ${counts.join(', ')} times`);
}

export const NO_INTERNET: Day = {
  name: 'no-internet',
  story: `the Internet and its DNS are down, and a worker's plug is pulled: its app with a private image moves within ${READY_SECONDS} s`,
  fits: hasTwoPlaces,
  bounds: WITHOUT_FIRST,
  kept: ['db'],
  untouched: ['cache'],
  play: async (stage) => {
    const { rack, all } = stage;
    const signal = AbortSignal.timeout(60_000);
    const { dir } = await ensureBaseTree(rack.paths, () => undefined, signal);
    const layer = await busyboxFiles(join(dir, 'usr/bin/busybox'), signal);
    const registry = await new CountingRegistry().listen(rack.layout.hostAddress);
    const above = [{ name: 'own', kind: 'file', content: randomBytes(1 << 20) }] as const;
    const { name, reference } = registry.push({
      name: 'far:latest',
      architecture: debianArchitecture(process.arch),
      layer,
      above,
    });
    registry.passwords.set('far', PASSWORD);
    const folder = `/etc/containerd/certs.d/${registry.host}`;
    const plain = `mkdir -p ${folder}; echo 'server = "http://${registry.host}"' >${folder}/hosts.toml; echo '[host."http://${registry.host}"]' >>${folder}/hosts.toml`;
    const list = objects(stage, registry.host, name);
    await during(stage, all, [plain, `rm -r ${folder}`], async () => {
      try {
        await rack.kubectl(['apply', '-f', '-'], list);
        await failOver(stage, registry, reference);
      } finally {
        registry.close();
        await rack.restore();
        await rack.tryKubectl(['delete', 'namespace', OWN]);
      }
    });
  },
};
