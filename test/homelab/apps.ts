import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { askDns } from './dns-question.ts';
import type { Home } from './home.ts';

/** One thing that people host, as somebody at home sees it. */
export interface App {
  /** Also the name of its manifest in `apps/`. */
  readonly name: string;
  /** Programs of `programs.txt` that it runs, with their custom kinds; it is skipped where they could not be built. */
  readonly programs?: readonly string[];
  /** Programs of `packaged.ts` and `environments.ts` that it runs. Its manifest is then in `apps/real/`. */
  readonly packaged?: readonly string[];
  /** Another app of `apps/real/` that it needs, of which it gets one of its own in its namespace. */
  readonly beside?: { readonly app: string; readonly namespace: string };
  /** What this machine must have; a text says what it lacks. */
  readonly lacks?: () => string | undefined;
  /** It empties boards or takes the others' addresses: it waits until they are through. */
  readonly isAlone?: true;
  /** Passes when the app does its job. Run again after a plug was pulled. */
  check(home: Home): Promise<void>;
}

const hasNfs = (): string | undefined =>
  /\bnfs4?\b/.test(readFileSync('/proc/filesystems', 'utf8')) ? undefined : 'this kernel has no NFS client';

const apply = (home: Home, manifest: object): Promise<string> => home.kubectl('apply -f -', JSON.stringify(manifest));

export function expect(isSo: boolean, what: string): void {
  if (!isSo) throw new Error(what);
}

/** What home clusters run most. */
export const APPS: readonly App[] = [
  {
    name: 'local-path-provisioner',
    programs: ['local-path-provisioner'],
    check: async (home) => {
      await home.has('condition=Ready', 'pod/notes -n local-path-storage');
      const page = await home.run('exec notes -n local-path-storage', 'cat /data/index.html');
      expect(page.startsWith('born as notes'), page);
      await home.has(`jsonpath={.status.phase}=Bound`, 'pvc/notes -n local-path-storage');
    },
  },
  {
    name: 'ingress-nginx',
    check: async (home) => {
      await home.isUp('ingress-nginx');
      const rules = [{ host: 'shop.home.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend: shop }] } }];
      const ingress = (name: string, annotations: object): object => ({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'Ingress',
        metadata: { name, namespace: 'ingress-nginx', annotations },
        spec: { ingressClassName: 'nginx', rules },
      });
      await home.until('an Ingress is let in', () => apply(home, ingress('shop', {})));
      const refused = await apply(home, ingress('bad', { refuse: 'no such snippet' })).catch(String);
      expect(refused.includes('no such snippet'), `the webhook did not refuse: ${refused}`);
      const { spec } = JSON.parse(
        await home.kubectl('get service ingress-nginx-controller -n ingress-nginx -o json'),
      ) as {
        spec: { ports: { nodePort: number }[] };
      };
      const board = home.rack.layout.boards[0]?.address;
      const page = await home.page(`http://${board}:${spec.ports[0]?.nodePort}/`, 'shop.home.test');
      expect(page.startsWith('born as shop-'), page);
    },
  },
  {
    name: 'metallb',
    isAlone: true,
    programs: ['metallb-controller', 'metallb-speaker'],
    check: async (home) => {
      await home.isUp('metallb-system');
      const metadata = { name: 'home', namespace: 'metallb-system' };
      const network = home.rack.layout.subnet.replace(/\d+\/\d+$/, '');
      const addresses = [`${network}240-${network}249`];
      const apiVersion = 'metallb.io/v1beta1';
      await home.until('a pool is let in', () =>
        apply(home, { apiVersion, kind: 'IPAddressPool', metadata, spec: { addresses } }),
      );
      await apply(home, { apiVersion, kind: 'L2Advertisement', metadata });
      const page = await home.page(`http://${await home.addressOf('service door -n metallb-system')}/`);
      expect(page.startsWith('born as door-'), page);
    },
  },
  {
    name: 'metrics-server',
    programs: ['metrics-server'],
    check: async (home) => {
      await home.isUp('kube-system');
      await home.has('condition=Available', 'apiservice/v1beta1.metrics.k8s.io');
      const nodes = await home.until('kubectl top nodes', () => home.kubectl('top nodes --no-headers'));
      expect(/^w1\s+\d+m/m.test(nodes), nodes);
    },
  },
  {
    name: 'system-upgrade-controller',
    check: async (home) => {
      await home.isUp('system-upgrade');
      await apply(home, {
        apiVersion: 'upgrade.cattle.io/v1',
        kind: 'Plan',
        metadata: { name: 'os', namespace: 'system-upgrade' },
        spec: {
          node: 'w1',
          version: '13',
          upgrade: { image: 'docker.io/library/busybox:1', command: ['sh', '-c', 'cat /host/etc/hostname'] },
        },
      });
      await home.has('condition=Complete', 'job/apply-os-on-w1 -n system-upgrade');
      expect(
        (await home.kubectl('logs job/apply-os-on-w1 -n system-upgrade')).trim() === 'w1',
        'it ran on another board',
      );
      await home.has('condition=Ready', 'plan/os -n system-upgrade');
    },
  },
  {
    name: 'kured',
    isAlone: true,
    check: async (home) => {
      await home.isUp('kured');
      await home.rack.exec('w1', ['touch', '/run/kured-reboot-required']);
      await home.until('w1 was drained and is back', async () => {
        const { code } = await home.rack.tryExec('w1', ['test', '-e', '/run/kured-reboot-required']);
        const isCordoned = await home.kubectl('get node w1 -o jsonpath={.spec.unschedulable}');
        return code === 1 && isCordoned === '';
      });
      await home.rack.exec('w1', ['rm', '/run/kured-would-reboot']);
      await home.isUp('kured');
    },
  },
  {
    name: 'nfs-subdir-provisioner',
    lacks: hasNfs,
    check: async (home) => {
      await home.isUp('nfs-provisioner');
      await home.has('jsonpath={.status.phase}=Bound', 'pvc/photos -n nfs-provisioner');
    },
  },
  {
    name: 'headlamp',
    check: async (home) => {
      await home.isUp('headlamp');
      expect((await home.service('headlamp', 'headlamp', '80')).startsWith('born as headlamp-'), 'no page');
      const token = await home.until('the long-lived token is there', () =>
        home.kubectl('get secret headlamp-admin -n headlamp -o jsonpath={.data.token}'),
      );
      const bearer = Buffer.from(token, 'base64').toString('utf8');
      expect(
        (await home.kubectl(`--token=${bearer} auth can-i get nodes`)).trim() === 'yes',
        'the token opens nothing',
      );
    },
  },
  {
    name: 'kubernetes-dashboard',
    check: async (home) => {
      await home.isUp('kubernetes-dashboard');
      const page = await home.service('kubernetes-dashboard', 'kubernetes-dashboard', '80');
      expect(page.startsWith('born as kubernetes-dashboard-'), page);
    },
  },
  {
    name: 'descheduler',
    programs: ['descheduler'],
    check: async (home) => {
      const stale = async (): Promise<string> =>
        (await home.kubectl('get pods -l app=stale -o jsonpath={.items[*].metadata.uid}')).split(' ')[0] ?? '';
      await home.isUp('default');
      const before = await stale();
      await home.rack.tryKubectl(['delete', 'job', 'now', '-n', 'kube-system']);
      await home.kubectl('create job now --from=cronjob/descheduler -n kube-system');
      await home.has('condition=Complete', 'job/now -n kube-system');
      await home.until('the stale pod was evicted', async () => (await stale()) !== before);
    },
  },
  {
    name: 'pi-hole',
    check: async (home) => {
      await home.isUp('pihole');
      const address = await home.addressOf('service pihole-dns -n pihole');
      expect(
        (await home.addressOf('service pihole-web -n pihole')) === address,
        'the two Services do not share an address',
      );
      const ask = (name: string): Promise<string> => home.until(`DNS for ${name}`, () => askDns(address, name));
      expect((await ask('blocked.test')) === '0.0.0.0', 'an advertisement gets through');
      expect((await ask('example.org')) === '192.0.2.53', 'a good name does not');
      await home.keeps('-n pihole -l app=pihole', () => home.page(`http://${address}/`));
    },
  },
  {
    name: 'adguard-home',
    check: async (home) => {
      await home.isUp('adguard');
      const address = await home.addressOf('service adguard-home -n adguard');
      expect((await home.until('DNS', () => askDns(address, 'blocked.test'))) === '0.0.0.0', 'not blocked');
      await home.keeps('-n adguard -l app=adguard-home', () => home.page(`http://${address}/`));
    },
  },
  {
    name: 'home-assistant',
    check: async (home) => {
      await home.isUp('home-assistant');
      await home.keeps('-n home-assistant -l app=home-assistant', () =>
        home.service('home-assistant', 'home-assistant', '8080'),
      );
    },
  },
  {
    name: 'nextcloud',
    check: async (home) => {
      await home.isUp('nextcloud');
      await home.rack.tryKubectl(['delete', 'job', 'now', '-n', 'nextcloud']);
      await home.kubectl('create job now --from=cronjob/nextcloud-cron -n nextcloud');
      await home.has('condition=Complete', 'job/now -n nextcloud');
      await home.keeps('-n nextcloud -l app.kubernetes.io/name=nextcloud', () =>
        home.site('nextcloud -n nextcloud', 'cloud.home.test'),
      );
    },
  },
  web('zigbee2mqtt', 'zigbee2mqtt', 'zigbee.home.test'),
  {
    name: 'mosquitto',
    check: async (home) => {
      await home.isUp('mosquitto');
      const address = await home.addressOf('service mosquitto -n mosquitto');
      await home.keeps('-n mosquitto -l app=mosquitto', () => home.page(`http://${address}:1883/`));
    },
  },
  { ...web('jellyfin', 'jellyfin', 'films.home.test'), lacks: hasNfs },
  {
    name: 'plex',
    check: async (home) => {
      await home.isUp('plex');
      await home.keeps('-n plex -l app=plex', () => home.service('plex', 'plex', '32400'));
      const sizeMib = Number((await home.kubectl('logs plex-0 -n plex')).trim().split(/\s+/)[1]);
      expect(sizeMib <= 256, `the folder for transcoding may take ${sizeMib} MiB of the pod's 256`);
    },
  },
  {
    name: 'vaultwarden',
    check: async (home) => {
      await home.isUp('vaultwarden');
      await home.keeps('-n vaultwarden -l app=vaultwarden', () =>
        home.site('vaultwarden -n vaultwarden', 'vault.home.test', 'https'),
      );
    },
  },
  web('gitea', 'gitea', 'git.home.test'),
  web('immich', 'immich-server', 'photos.home.test'),
  web('paperless-ngx', 'paperless', 'paper.home.test', 'paperless'),
  {
    name: 'postgres',
    check: async (home) => {
      await home.isUp('postgres');
      const read = (): Promise<string> =>
        home.run('exec postgres-1 -n postgres', 'wget -qO- http://postgres-0.postgres:5432/');
      await home.keeps('postgres-0 -n postgres', () => home.until('one member hears the other', read));
    },
  },
  {
    name: 'cloudnative-pg',
    programs: ['cnpg-manager'],
    check: async (home) => {
      await home.isUp('cnpg-system');
      await home.until('a Cluster is let in', () =>
        apply(home, {
          apiVersion: 'postgresql.cnpg.io/v1',
          kind: 'Cluster',
          metadata: { name: 'shop', namespace: 'cnpg-system' },
          spec: { instances: 1, imageName: 'docker.io/library/postgres:17', storage: { size: '256Mi' } },
        }),
      );
      await home.until('its claim, Secret, Services and first Job', () =>
        home.kubectl('get pvc/shop-1 secret/shop-app service/shop-rw job/shop-1-initdb -n cnpg-system'),
      );
    },
  },
  {
    name: 'redis',
    check: async (home) => {
      await home.isUp('redis');
      const ask = 'wget -T 2 -qO- http://redis-master:6379/';
      await home.until('the client that the policy names gets in', () => home.run('exec deploy/friend -n redis', ask));
      const other = await home.run('exec deploy/stranger -n redis', ask).catch(() => 'kept out');
      expect(other === 'kept out', 'a pod that the policy does not name got in');
      await home.keeps('redis-master-0 -n redis', () =>
        home.until('redis', () => home.run('exec deploy/friend -n redis', ask)),
      );
      await home.has('jsonpath={.status.disruptionsAllowed}=1', 'pdb/redis-master -n redis');
    },
  },
  {
    ...web('minio', 'minio', 's3.home.test'),
    check: async (home) => {
      await home.has('condition=Complete', 'job/minio-post-job -n minio');
      await web('minio', 'minio', 's3.home.test').check(home);
    },
  },
  {
    name: 'longhorn',
    check: async (home) => {
      await home.isUp('longhorn-system');
      await home.has('jsonpath={.spec.drivers[0].name}=driver.longhorn.io', 'csinode/w1');
      await home.keeps('diary-0 -n longhorn-system', () => home.service('longhorn-system', 'diary', '8080'));
    },
  },
  {
    name: 'kube-prometheus',
    programs: ['prometheus-operator-operator'],
    check: async (home) => {
      // An earlier check has left it, with pods of Prometheus' own image, which is not here.
      await home.kubectl('delete prometheus --all --ignore-not-found --cascade=foreground -n monitoring');
      await home.isUp('monitoring');
      const metadata = { name: 'k8s', namespace: 'monitoring' };
      await apply(home, {
        apiVersion: 'monitoring.coreos.com/v1',
        kind: 'Prometheus',
        metadata,
        spec: { replicas: 1 },
      });
      await home.until('the operator made its StatefulSet', () => home.kubectl('get sts prometheus-k8s -n monitoring'));
      const board = home.rack.layout.boards.at(-1);
      const page = await home.page(`http://${board?.address}:9100/hostname`);
      expect(page.trim() === board?.name, `not this board's metrics: ${page}`);
    },
  },
  {
    name: 'argo-cd',
    check: async (home) => {
      await home.isUp('argocd');
      const application = (color: string): Promise<string> =>
        home.kubectl(
          'apply --server-side -f -',
          JSON.stringify({
            apiVersion: 'argoproj.io/v1alpha1',
            kind: 'Application',
            metadata: { name: 'guestbook', namespace: 'argocd' },
            spec: { project: 'default', destination: { namespace: 'argocd' }, color },
          }),
        );
      for (const color of ['red', 'blue']) {
        await application(color);
        await home.has(`jsonpath={.data.color}=${color}`, 'configmap/guestbook-settings -n argocd');
      }
      await home.kubectl('delete deployment guestbook -n argocd');
      await home.until('what was deleted by hand comes back', () => home.kubectl('get deployment guestbook -n argocd'));
      await home.isUp('argocd');
    },
  },
  {
    name: 'flux',
    check: async (home) => {
      await home.isUp('flux-system');
      await home.has('condition=Ready', 'kustomization/apps -n flux-system');
      await home.kubectl('delete configmap from-apps -n flux-system');
      await home.has('jsonpath={.data.path}=./apps', 'configmap/from-apps -n flux-system');
      const used = await home.kubectl('get quota -n flux-system -o jsonpath={.items[0].status.used.pods}');
      expect(used === '1', `the quota counts ${used} critical pods`);
    },
  },
  {
    name: 'cert-manager',
    programs: ['cert-manager-controller', 'cert-manager-webhook', 'cert-manager-cainjector'],
    check: async (home) => {
      await home.isUp('cert-manager');
      const apiVersion = 'cert-manager.io/v1';
      const metadata = { name: 'home', namespace: 'cert-manager' };
      await home.until('an Issuer is let in', () =>
        apply(home, { apiVersion, kind: 'Issuer', metadata, spec: { selfSigned: {} } }),
      );
      const spec = { secretName: 'home-tls', dnsNames: ['home.test'], issuerRef: { name: 'home' } };
      await home.until('a Certificate is let in', () =>
        apply(home, { apiVersion, kind: 'Certificate', metadata, spec }),
      );
      await home.has('condition=Ready', 'certificate/home -n cert-manager');
      const type = await home.kubectl('get secret home-tls -n cert-manager -o jsonpath={.type}');
      expect(type === 'kubernetes.io/tls', `the Secret is of type ${type}`);
    },
  },
  {
    name: 'traefik',
    check: async (home) => {
      await home.isUp('traefik');
      const address = await home.addressOf('service traefik -n traefik');
      const page = await home.page(`http://${address}/`, 'whoami.home.test');
      expect(page.startsWith('born as whoami-'), page);
      await home.kubectl('get ingressroute whoami -n traefik');
    },
  },
  {
    name: 'external-dns',
    check: async (home) => {
      await home.isUp('external-dns');
      await home.until('it writes the name of the Ingress', async () =>
        /blog\.home\.test/.test(await home.kubectl('logs deployment/external-dns -n external-dns')),
      );
    },
  },
  {
    name: 'node-feature-discovery',
    check: async (home) => {
      await home.isUp('node-feature-discovery');
      const label = String.raw`{.metadata.labels.feature\.node\.kubernetes\.io/kernel-version\.major}`;
      await home.until('w1 says which kernel it has', () => home.kubectl(`get node w1 -o jsonpath=${label}`));
    },
  },
  {
    name: 'sealed-secrets',
    programs: ['sealed-secrets-controller'],
    check: async (home) => {
      await home.isUp('kube-system');
      await home.until('it publishes its key', () =>
        home.kubectl(
          'get --raw /api/v1/namespaces/kube-system/services/sealed-secrets-controller:8080/proxy/v1/cert.pem',
        ),
      );
    },
  },
  {
    name: 'velero',
    check: async (home) => {
      await home.isUp('velero');
      await home.has('condition=Ready', 'pod/diary -n velero');
      const uid = await home.kubectl('get pod diary -n velero -o jsonpath={.metadata.uid}');
      const copy = String.raw`{.data.index\.html}`;
      const copied = await home.until('the pod’s volume is copied', () =>
        home.kubectl(`get configmap copy-nightly-${uid} -n velero -o jsonpath=${copy}`),
      );
      expect(copied.startsWith('born as diary'), copied);
    },
  },
  {
    name: 'tailscale-operator',
    check: async (home) => {
      await home.isUp('tailscale');
      const connector = (spec: object): Promise<string> =>
        apply(home, { apiVersion: 'tailscale.com/v1alpha1', kind: 'Connector', metadata: { name: 'door' }, spec });
      const refused = await connector({ hostname: 'door' }).catch(String);
      expect(refused.includes('at least one of exit node or subnet router'), `its rule lets all in: ${refused}`);
      await connector({ hostname: 'door', exitNode: true });
      await home.has('condition=Ready', 'pod/ts-door-0 -n tailscale');
      expect((await home.kubectl('logs ts-door-0 -n tailscale')).includes('router door'), 'no router');
    },
  },
];

const shop = { service: { name: 'shop', port: { number: 80 } } };

/** An app whose page stands behind an Ingress of the default class, and whose data is in a claim. */
function web(name: string, ingress: string, host: string, namespace = name): App {
  return {
    name,
    check: async (home) => {
      await home.isUp(namespace);
      await home.keeps(`-n ${namespace} -l app=${ingress}`, () => home.site(`${ingress} -n ${namespace}`, host));
    },
  };
}

/** An app's manifest, as text. */
export function manifestOf({ name, packaged, beside }: App): string {
  const read = (app: string): string =>
    readFileSync(join(import.meta.dirname, packaged === undefined ? 'apps' : 'apps/real', `${app}.yaml`), 'utf8');
  if (beside === undefined) return read(name);
  const others = read(beside.app)
    .replaceAll(`namespace: ${beside.app}`, `namespace: ${beside.namespace}`)
    .split('---\n')
    .filter((object) => !/^kind: (Namespace|Ingress)$/m.test(object));
  return [read(name), ...others].join('---\n');
}
