import { type App, expect } from './apps.ts';
import { askDns } from './dns-question.ts';
import { commit } from './gitea.ts';
import type { Home } from './home.ts';
import { lacksConda } from './packaged.ts';

/** What Flux finds in its repository. */
function greeter(greeting: string): string {
  const labels = { app: 'greeter' };
  const command = ['sh', '-c', `echo ${greeting} >/tmp/index.html; exec httpd -f -p 8080 -h /tmp`];
  const containers = [{ name: 'main', image: 'docker.io/library/busybox:1', command }];
  return JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'greeter' },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } },
    },
  });
}

async function expectNoComplaint(home: Home, workload: string): Promise<void> {
  const log = await home.kubectl(`logs ${workload}`);
  const complaint = /.*(forbidden|could not find the requested|unable to decode|not supported).*/.exec(log);
  expect(complaint === null, complaint?.[0] ?? '');
}

/** Real programs whose work is the cluster's API. They take the place of those of the same name in `apps.ts`. */
export const REAL_OPERATORS: readonly App[] = [
  {
    name: 'flux',
    programs: ['source-controller', 'kustomize-controller'],
    packaged: ['gitea'],
    beside: { app: 'gitea', namespace: 'flux-system' },
    lacks: lacksConda,
    check: async (home) => {
      await home.isUp('flux-system');
      const greeting = `hello-${Date.now()}`;
      const revision = await commit(home, 'flux-system', 'greeter.yaml', greeter(greeting));
      await home.has(
        `jsonpath={.status.lastAppliedRevision}=main@sha1:${revision}`,
        'kustomization/home -n flux-system',
      );
      await home.until('the app of the commit answers', async () =>
        (await home.run('exec deploy/greeter -n flux-system', 'wget -qO- localhost:8080')).includes(greeting),
      );
      await expectNoComplaint(home, 'deploy/kustomize-controller -n flux-system');
    },
  },
  {
    name: 'kube-state-metrics',
    programs: ['kube-state-metrics'],
    packaged: [],
    check: async (home) => {
      await home.isUp('kube-state-metrics');
      const name = `seen-${Date.now()}`;
      await home.kubectl(`create configmap ${name} -n kube-state-metrics`);
      await home.until('its watches have brought the Nodes and the new ConfigMap', async () => {
        const text = await home.kubectl(
          'get --raw /api/v1/namespaces/kube-state-metrics/services/kube-state-metrics:http/proxy/metrics',
        );
        return text.includes(name) && text.includes('{node="w1",condition="Ready",status="true"} 1');
      });
      await expectNoComplaint(home, 'deploy/kube-state-metrics -n kube-state-metrics');
    },
  },
  {
    name: 'external-dns',
    programs: ['external-dns'],
    packaged: [],
    check: async (home) => {
      await home.isUp('external-dns');
      const host = `blog-${Date.now()}.home.test`;
      await home.rack.kubectl([
        ...'patch ingress blog -n external-dns --type=json -p'.split(' '),
        JSON.stringify([{ op: 'replace', path: '/spec/rules/0/host', value: host }]),
      ]);
      await home.until('it writes the new name of the Ingress', async () =>
        (await home.kubectl('logs deploy/external-dns -n external-dns')).includes(`CREATE: ${host}`),
      );
    },
  },
  {
    name: 'node-feature-discovery',
    programs: ['nfd-master', 'nfd-worker'],
    packaged: [],
    check: async (home) => {
      await home.isUp('node-feature-discovery');
      const label = String.raw`{.metadata.labels.feature\.node\.kubernetes\.io/kernel-version\.major}`;
      await home.until('w1 says which kernel it has', () => home.kubectl(`get node w1 -o jsonpath=${label}`));
      await expectNoComplaint(home, 'deploy/nfd-master -n node-feature-discovery');
    },
  },
  {
    name: 'coredns',
    packaged: ['coredns'],
    lacks: lacksConda,
    check: async (home) => {
      await home.isUp('coredns');
      const server = await home.addressOf('service coredns -n coredns');
      for (const [name, object] of [
        ['kubernetes.default', 'service kubernetes -o jsonpath={.spec.clusterIP}'],
        ['pods.coredns', 'pods -n coredns -o jsonpath={.items[*].status.podIP}'],
      ])
        await home.until(
          `it knows ${name}`,
          async () => (await askDns(server, `${name}.svc.cluster.local`)) === (await home.kubectl(`get ${object}`)),
        );
    },
  },
];
