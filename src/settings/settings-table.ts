import { WEEKLY_TIME } from '../api/system-updates.ts';
import type { Schema } from './schema.ts';
import type { Setting } from './setting.ts';
import * as is from './setting-types.ts';

/** Every setting, by its name in bramble.yaml. README.md says how to add one. */
export const SETTINGS = {
  // The cluster's addresses.
  api: {
    scope: 'board',
    place: 'top',
    type: is.ADDRESS,
    variable: 'bramble_api_address',
    key: 'addresses.api',
    about:
      'A free address for the Kubernetes API, outside the range that your router gives out. One control board at a time holds it. Without it, clients name a board.',
  },
  apiNames: {
    scope: 'board',
    place: 'top',
    type: is.listOf(is.HOST),
    default: [],
    about: "More names and addresses by which clients reach the API, such as a router's, for its certificate.",
  },
  loadBalancer: {
    scope: 'cluster',
    type: is.POOL,
    default: '',
    variable: 'bramble_load_balancer_addresses',
    key: 'loadBalancerAddresses',
    about:
      'Free addresses for Services of type LoadBalancer: ranges, networks or single addresses, separated by commas. IPv6 ones need `ipv6Prefix`.',
  },
  clusterName: {
    scope: 'board',
    place: 'top',
    type: is.DOTTED_NAME,
    default: 'bramble',
    about: 'Tells two clusters in one network apart.',
  },
  clusterCidr: {
    scope: 'board',
    place: 'top',
    isFixed: true,
    type: is.NETWORK,
    default: '10.244.0.0/16',
    about: 'Addresses of pods. They must be unused in your network.',
  },
  serviceCidr: {
    scope: 'board',
    place: 'top',
    isFixed: true,
    type: is.NETWORK,
    default: '10.96.0.0/12',
    about: 'Addresses of Services. They must be unused in your network.',
  },
  ipv6Prefix: {
    scope: 'board',
    place: 'top',
    type: is.PRIVATE_PREFIX,
    about:
      'Switches [IPv6](network.md#ipv6) on for pods and Services. A private /48 of your own, with ten random digits after `fd`.',
  },
  clusterDomain: {
    scope: 'board',
    place: 'top',
    isFixed: true,
    type: is.DOTTED_NAME,
    default: 'cluster.local',
    about: 'The DNS domain of Services and pods.',
  },
  homeLinkNamespaces: {
    scope: 'board',
    place: 'top',
    type: is.listOf(is.NAME),
    default: [],
    about:
      "Namespaces whose pods may have [an interface on the home's link](network.md#a-pod-on-the-homes-link), which no NetworkPolicy guards.",
  },
  podNetwork: {
    scope: 'board',
    place: 'top',
    type: is.oneOf('bramble', 'external'),
    default: 'bramble',
    about: 'With `external`, [another CNI](network.md#another-cni) connects the pods.',
  },
  dnsServer: {
    scope: 'board',
    place: 'top',
    type: is.oneOf('bramble', 'external'),
    default: 'bramble',
    about: 'With `external`, [pods of your own](network.md#another-dns-server), such as CoreDNS, answer DNS.',
  },

  // Names and certificates.
  dnsRecords: {
    scope: 'cluster',
    type: is.ADDRESSES_BY_NAME,
    default: {},
    about: 'Names that pods find beside those of your resolver, as `{ nas.home: 192.168.1.5 }`.',
  },
  dnsForwarders: {
    scope: 'cluster',
    type: is.ADDRESSES_BY_NAME,
    default: {},
    about: 'Resolvers for domains that your own does not know, as `{ fritz.box: 192.168.178.1 }`.',
  },
  trustedProxies: {
    scope: 'cluster',
    type: is.listOf(is.NETWORK),
    default: [],
    about:
      'Proxies and tunnels in front of Ingresses, whose `X-Forwarded-For` and `X-Forwarded-Proto` are believed. One machine is `ADDRESS/32`.',
  },
  acmeEmail: {
    scope: 'cluster',
    type: is.EMAIL,
    default: '',
    about:
      'Switches on public certificates for Ingresses with `spec.tls`. The authority gets this address, and you agree to its terms. Your router must forward port 80, unless `acmeDnsHook` is set.',
  },
  acmeDirectory: {
    scope: 'cluster',
    type: is.WEB_ADDRESS,
    default: '',
    about: "The ACME directory of another authority than Let's Encrypt.",
  },
  acmeDnsHook: {
    scope: 'cluster',
    type: is.secret(is.WEB_ADDRESS),
    default: '',
    about: "Proves hosts by DNS: a program of yours that writes the records, called as by lego's `httpreq`.",
  },
  acmeAuthority: {
    scope: 'cluster',
    type: is.CERTIFICATES,
    default: '',
    about: "The authority that signed the directory's own certificate, for an ACME server at home.",
  },

  // Claims.
  defaultClass: {
    scope: 'cluster',
    type: is.oneOf('local', 'mirrored'),
    default: 'local',
    about: 'The class of new claims that name none. `mirrored` keeps two copies on two boards.',
  },

  // The API server.
  apiServerFlags: {
    scope: 'board',
    type: is.listOf(is.text('a flag such as --oidc-client-id=bramble', (flag) => /^\S.*$/.test(flag))),
    default: [],
    variable: 'bramble_apiserver_flags',
    about:
      'Flags of kube-apiserver for control boards; `bramble apiserver --help` lists them. Files that they name must be on every control board.',
  },

  // A board's Node.
  nodeAddress: {
    scope: 'board',
    place: 'board',
    type: is.ADDRESS,
    key: 'addresses.node',
    about: "The address that the cluster uses, for a board that has several. Default: that of the board's interface.",
  },
  interface: {
    scope: 'board',
    type: is.INTERFACE,
    about: 'The interface that the cluster uses. Default: that of the default route.',
  },
  labels: {
    scope: 'board',
    type: is.LABELS,
    default: {},
    about: "Labels of the board's Node, for `nodeSelector`.",
  },
  taints: {
    scope: 'board',
    type: is.listOf(is.TAINT),
    about:
      "Taints of the board's Node, as `[{ key: dedicated, value: db, effect: NoSchedule }]`. Control boards keep ordinary pods away unless this is `[]`.",
  },
  evictionHard: {
    scope: 'board',
    type: is.THRESHOLDS,
    about:
      "Pods are evicted when less than this is left. Default: upstream's, 100Mi of memory, 10 % of the disk, 15 % of the images' disk and 5 % of inodes.",
  },
  evictionSoft: {
    scope: 'board',
    type: is.THRESHOLDS,
    about:
      'Pods are evicted in order, with up to two minutes of their own grace period, when less than this has been left for `evictionSoftSeconds`. Default: none.',
  },
  evictionSoftSeconds: {
    scope: 'board',
    type: is.whole(0, 86_400),
    default: 90,
    about: 'Seconds that a board may stay below `evictionSoft`.',
  },
  cloudProvider: {
    scope: 'board',
    type: is.oneOf('none', 'external'),
    default: 'none',
    about:
      '`external` leaves new Nodes, their addresses and Services of type LoadBalancer to a cloud controller manager that you run. Set it for all boards.',
  },
  allowedUnsafeSysctls: {
    scope: 'board',
    type: is.listOf(is.text('a sysctl such as net.ipv4.ip_forward', (name) => /^[a-z][-\w./]*\*?$/.test(name))),
    default: [],
    about: 'Sysctls that pods may set for themselves beside the safe ones. VPN servers ask for `net.ipv4.ip_forward`.',
  },
  page: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about: 'Whether control boards serve [the page](page.md).',
  },
  pageName: {
    scope: 'board',
    type: is.text('one word and .local, such as bramble.local', (name) =>
      /^[a-z0-9][-a-z0-9]{0,62}\.local$/.test(name),
    ),
    default: 'bramble.local',
    about: "The page's name in the home's network. A second shelf in one home needs another.",
  },
  console: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about: 'Whether administrators can open a root shell on the board, in the page or by `bramble board console`.',
  },
  saveSecrets: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about:
      "Keeps the Secrets and tokens of the board's pods on its card, encrypted. Without them, pods that need a Secret wait for the API after a boot.",
  },
  imageFallback: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about:
      'Starts a container with the image that it ran last when its registry is out of reach, even with `imagePullPolicy: Always`. Switch it off where boards reach registries only through a mirror or proxy.',
  },
  pullAhead: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about: "Pulls the images of pods that would move to this board, while the images' disk is less than 70 % full.",
  },
  shareImages: {
    scope: 'board',
    type: is.BOOLEAN,
    default: true,
    about:
      'Fetches layers from other boards before it asks a registry, and serves its own to them. Private images are pulled ahead only with this on.',
  },
  restartSeconds: {
    scope: 'board',
    type: is.whole(0, 86_400),
    key: 'watchdogSeconds',
    about:
      "Seconds within which a hung board is certain to have restarted; fencing counts on it, and 0 switches fencing off. Default: the time of the board's watchdog, or 0 with one control board.",
  },
  releaseKeys: {
    scope: 'board',
    place: 'top',
    type: is.listOf(is.SSH_KEY),
    default: [],
    about:
      'With any key here, `bramble upgrade` takes only releases that one of them has signed: `ssh-keygen -Y sign -n bramble-release -f KEY RELEASE`.',
  },

  // The operating system.
  systemUpdates: {
    scope: 'board',
    place: 'top',
    type: is.text('a day and a time such as Sun 03:30', WEEKLY_TIME),
    about:
      "Runs `bramble upgrade --system` each week at this time, as `Sun 03:30`, in the first control board's time zone.",
  },
  watchdogSeconds: {
    scope: 'system',
    type: is.whole(0, 86_400),
    default: 60,
    about: 'Seconds after which the hardware watchdog restarts a board whose systemd hangs; 0 leaves it as it is.',
  },
  swapOff: {
    scope: 'system',
    type: is.BOOLEAN,
    default: true,
    about: 'Switches swap off: it wears a card out, and memory limits mean little with it.',
  },
  projectQuotas: {
    scope: 'system',
    type: is.BOOLEAN,
    default: true,
    about: "Gives disks of `/etc/fstab` project quotas where no data is at risk. A claim's size is then a hard limit.",
  },
  mayReboot: {
    scope: 'system',
    type: is.BOOLEAN,
    default: true,
    about: 'Lets the playbook restart a board whose kernel command line it has changed.',
  },
  packages: {
    scope: 'system',
    type: is.listOf(is.text('the name of a Debian package', /^[a-z0-9][-+.a-z0-9]+$/)),
    about: 'Replaces the list of Debian packages in `ansible/roles/board/defaults/main.yml`.',
  },
  registryMirrors: {
    scope: 'system',
    type: is.mapOf(is.text("a registry's host such as docker.io", /^\w[-\w.]*(:\d+)?$/), is.listOf(is.WEB_ADDRESS)),
    default: {},
    about: "Registries to ask in place of others, as `{ docker.io: ['http://192.168.1.5:5000'] }`.",
  },
  pauseImage: {
    scope: 'system',
    type: is.IMAGE,
    default: 'registry.k8s.io/pause:3.10',
    about: "Image of each pod's sandbox.",
  },
  imageArchive: {
    scope: 'system',
    type: is.PATH,
    default: '',
    about: 'An OCI archive, relative to this file, with images that boards get without a registry. Not for cards.',
  },
  imageNames: {
    scope: 'system',
    type: is.listOf(is.IMAGE),
    default: [],
    about: 'The full names of the images in `imageArchive`.',
  },
  release: {
    scope: 'system',
    type: is.PATH,
    about: 'The release for cards and the playbook, relative to this file. `npm run release` makes it.',
  },

  // Cards, and the way to the boards.
  address: {
    scope: 'shelf',
    place: 'board',
    type: is.ADDRESS,
    variable: 'ansible_host',
    about:
      "The board's address, outside the range that your router gives out. A flashed card takes it: on `interface`, else on the radio if there is `wifi`, else on `eth0`. Without one the board is looked for as `NAME.local`.",
  },
  network: {
    scope: 'shelf',
    type: is.NETWORK,
    about: "Your home's network. Addresses outside it are refused. Without it, cards take a /24.",
  },
  router: {
    scope: 'shelf',
    type: is.ADDRESS,
    about:
      'Gateway and resolver of flashed boards that have an `address`. Without it they ask DHCP for both, get a second address with them, and can follow a new router.',
  },
  founder: {
    scope: 'shelf',
    type: is.NAME,
    variable: 'bramble_founder',
    about: 'The control board that founds the cluster. Default: the first.',
  },
  user: {
    scope: 'shelf',
    type: is.text('a user name such as pi', /^[a-z0-9_][-a-z0-9_]{0,31}$/),
    default: 'pi',
    variable: 'ansible_user',
    about: 'The user who logs in to the boards.',
  },
  sshKeys: {
    scope: 'shelf',
    type: is.secret(is.listOf(is.SSH_KEY)),
    default: [],
    about: 'Public keys that may log in to flashed boards: the line in `~/.ssh/id_ed25519.pub`.',
  },
  timezone: { scope: 'shelf', type: is.TIMEZONE, about: 'Time zone of flashed boards.' },
  wifi: {
    scope: 'shelf',
    type: is.WIFI,
    about: 'Your Wi-Fi, for flashed boards without a cable. Put quotes around name and password.',
  },
} as const satisfies Readonly<Record<string, Setting>>;

type Table = typeof SETTINGS;
type Written<Name extends keyof Table> = Table[Name]['type'] extends Schema<infer T> ? T : never;

/** Names of the settings of one scope. */
export type NameIn<Scope> = { [Name in keyof Table]: Table[Name]['scope'] extends Scope ? Name : never }[keyof Table];

/** The value that a reader gets: undefined only where the row has no default. */
export type ValueOf<Name extends keyof Table> = Table[Name] extends { default: unknown }
  ? Written<Name>
  : Written<Name> | undefined;

/** Settings as a file has them: each may be missing. */
export type Settings = { readonly [Name in keyof Table]?: Written<Name> };

/** The rows, of all scopes or of one. */
export function settingRows(scope?: Setting['scope']): readonly (readonly [name: keyof Table, row: Setting])[] {
  const rows = Object.entries(SETTINGS) as [keyof Table, Setting][];
  return rows.filter(([, row]) => scope === undefined || row.scope === scope);
}
