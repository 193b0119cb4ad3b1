import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import t from 'tap';

/** What every part may import: Kubernetes' objects, the table of settings, and what a process is made of. */
const GROUND = ['api', 'settings', 'process'];
/** The parts, which meet in the API and never import each other. */
const PARTS = [
  'apiserver',
  'scheduler',
  'controller',
  'kubelet',
  'proxy',
  'network',
  'ingress',
  'provisioner',
  'mirror',
  'health',
  'autonomy',
];
/** What the parts that act on a board may import. */
const ON_BOARD = [...GROUND, 'client', 'host', 'wire'];

/** Each folder of src/, bottom up, and the folders it may import. This table is the diagram in src/README.md. */
const LAYERS: Record<string, readonly string[]> = {
  protobuf: [],
  raft: [],
  nft: [],
  pki: [],
  process: [],
  images: [],
  api: ['protobuf'],
  settings: ['api'],
  wire: [...GROUND, 'protobuf'],
  host: [...GROUND, 'protobuf', 'wire', 'nft'],
  store: ['raft', 'process', 'protobuf', 'wire', 'host'],
  apiserver: [...GROUND, 'protobuf', 'wire', 'pki', 'store'],
  client: [...GROUND, 'wire'],
  // Scheduler and controllers act through the API, never on a machine.
  scheduler: [...GROUND, 'client'],
  controller: [...GROUND, 'client', 'wire', 'pki', 'settings'],
  kubelet: [...ON_BOARD, 'protobuf', 'pki'],
  proxy: [...ON_BOARD, 'nft'],
  network: [...ON_BOARD, 'nft'],
  ingress: [...ON_BOARD, 'pki', 'settings'],
  provisioner: ON_BOARD,
  mirror: ON_BOARD,
  health: ON_BOARD,
  autonomy: ON_BOARD,
  bootstrap: [...ON_BOARD, 'pki', 'store'],
  shelf: [...ON_BOARD, 'pki', 'images', 'bootstrap', 'provisioner', 'health'],
  dashboard: [...GROUND, 'client', 'wire', 'health', 'shelf'],
  board: [...ON_BOARD, ...PARTS, 'dashboard', 'pki', 'store', 'bootstrap', 'shelf'],
  rack: ['process', 'host', 'images'],
  cli: [...ON_BOARD, ...PARTS, 'pki', 'store', 'bootstrap', 'shelf', 'dashboard', 'board', 'rack'],
};
/** Folders that start the store; all others know its client alone. */
const STORE_OWNERS = ['store', 'board', 'cli'];

/** Files of the store that the API server and bootstrap may import: the client side of its seam, nothing of the server. */
const STORE_CLIENT = /store\/(client\/|etcd-api)/;

/** Code that only decides: no disk, network, clock, process or chance. */
const PURE = [
  'api/**/*.ts',
  'protobuf/*.ts',
  'raft/**/*.ts',
  'nft/**/*.ts',
  'store/mvcc/*.ts',
  'apiserver/authorization/bootstrap/{bootstrap-policy,plan-role,policy,*-roles}.ts',
  'apiserver/openapi/{document-v2,document-v3,gnostic,operations,reachable}.ts',
  'scheduler/plugin/*.ts',
  'scheduler/{config,group-selector,node-info,pod-info,topology-constraint}.ts',
  'controller/*/*-{plan,rules,graph,health,status}.ts',
  'kubelet/{pod,init,resize}-actions.ts',
  'kubelet/status/{pod-phase,pod-conditions,pod-status,container-statuses}.ts',
  'kubelet/{node/node-object,container/container-config}.ts',
  'proxy/{base-table,endpoint-choice,ruleset}.ts',
  'provisioner/choose-disk.ts',
  'health/health-rules.ts',
  'autonomy/{pod-report,saved-kinds}.ts',
  'shelf/status/*.ts',
  'dashboard/{tiles,history/marks,history/day-record,server/gateway-rules}.ts',
  'network/{cni-config,masquerade-table,pod-routes}.ts',
  'network/home-link/link-{plan,request}.ts',
  'network/load-balancer/{address-table,holder-plan}.ts',
  'ingress/{annotations,plan,reader}/*.ts',
  'ingress/gateway/{backend-policies,engine-ports,gateway-routes,*-status,listeners,plan-*,route-rules,rule-filters,tls-references}.ts',
  'ingress/definitions/{*-schemas,schema-parts,gateway-definitions}.ts',
  'ingress/haproxy/{*-section,*-rules,haproxy-config,words}.ts',
  'network/dns/{cluster-zone,packet,reverse-name,service-record,wire}.ts',
];
const PURE_EXCEPT = [
  'src/shelf/status/read-shelf.ts',
  'src/api/schema/generate.ts',
  'src/api/schema/load.ts',
  'src/api/protobuf/generate.ts',
  'src/api/protobuf/go-module.ts',
  'src/api/schema/generate-merge-rules.ts',
];
const IMPURE = /from 'node:(?!assert|buffer|util')|Date\.now|Math\.random|setTimeout|process\./;

/** Libraries that more than one file may know: the command line is spread over the commands, the page over its views. */
const LIBRARIES_OF_MANY = ['commander', 'preact'];

void t.test('the table knows each folder of src/, and no other', (t) => {
  const folders = globSync('src/*/*').map((path) => path.split('/')[1] ?? '');
  t.same([...new Set(folders)].toSorted(), Object.keys(LAYERS).toSorted());
  t.end();
});

void t.test('src/ imports only downwards', (t) => {
  for (const file of globSync('src/*/**/*.{ts,tsx}')) {
    const layer = file.split('/')[1] ?? '';
    for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(/(?:from |import ?\(?)'(\.\.\/[^']+)'/g)) {
      const target = join(dirname(file), path).split('/')[1] ?? '';
      if (target === layer) continue;
      t.ok(LAYERS[layer]?.includes(target), `${file} may import ${target}`);
      if (target === 'store' && !STORE_OWNERS.includes(layer))
        t.match(path, STORE_CLIENT, `${file} imports of the store only its client`);
    }
  }
  t.end();
});

void t.test('shelf/ returns data and never prints', (t) => {
  for (const file of globSync('src/shelf/**/*.ts'))
    t.notMatch(readFileSync(file, 'utf8'), /process\.std(out|err)|console\./, file);
  t.end();
});

void t.test('what only decides touches nothing', (t) => {
  for (const pattern of PURE) {
    const files = globSync(`src/${pattern}`).filter((file) => !PURE_EXCEPT.includes(file));
    t.ok(files.length > 0, `${pattern} names files that exist`);
    for (const file of files) t.notMatch(readFileSync(file, 'utf8'), IMPURE, `${file} is pure`);
  }
  t.end();
});

void t.test("the browser's code imports nothing of Node, however indirectly", (t) => {
  const files = new Set(globSync('src/dashboard/browser/**/*.{ts,tsx}'));
  for (const file of files) {
    const text = readFileSync(file, 'utf8');
    t.notMatch(text, /^import (?!type)[^;]*'node:/m, `${file}, which the page bundles`);
    for (const [, path = ''] of text.matchAll(/^import (?!type)[^;]*'(\.[^']+)';/gm))
      files.add(join(dirname(file), path));
  }
  t.ok(files.has('src/shelf/status/shelf-status.ts'));
  t.end();
});

void t.test('a library is known to one file', (t) => {
  const users = new Map<string, string[]>();
  for (const file of globSync('src/**/*.ts')) {
    const text = readFileSync(file, 'utf8');
    const names = [...text.matchAll(/from '((?:@[^/']+\/)?[a-z][^/':]*)[^':]*'/g)].map(([, name = '']) => name);
    for (const name of new Set(names)) users.set(name, [...(users.get(name) ?? []), file]);
  }
  for (const [name, files] of users)
    if (!LIBRARIES_OF_MANY.includes(name)) t.equal(files.length, 1, `${name}: ${files.join(' ')}`);
  t.ok(users.has('pino'));
  t.end();
});

void t.test('src/ never imports test/', (t) => {
  for (const file of globSync('src/**/*.ts')) t.notMatch(readFileSync(file, 'utf8'), /from '.*\/test\//, file);
  t.end();
});
