import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { join } from 'node:path';
import { type Maker, twin, type TwinCluster } from '../test/cli/twin/twin-cluster.ts';
import { type ApiLoad, startServers } from './api-load.ts';
import { MAKERS, openReleasedCluster } from './build.ts';

/**
 * The API as a home's programs ask it: client-go's typed client on 300 pods, against our store and API server and against etcd
 * and kube-apiserver. Prints processor seconds per 1,000 requests, of the servers and of the client.
 *
 *   BRAMBLE_TWIN_DIR=/var/tmp/e2e/bin node bench/api-clients.ts [text of the rows to run]
 *
 * Both sides get the same requests in the same order, in turns. The rows "first" meet servers that have only stored the pods;
 * each other row follows as many requests again that are not counted.
 */
const PODS = 300;
const ROUNDS = 4;

interface Row {
  readonly title: string;
  /** A case of client-go/main.go. */
  readonly name: string;
  readonly clients: number;
  readonly count: number;
  readonly isCold?: boolean;
}

const ROWS: readonly Row[] = [
  { title: 'one client, first gets', name: 'get', clients: 1, count: 1000, isCold: true },
  { title: 'one client, first creates', name: 'create', clients: 1, count: 1000, isCold: true },
  { title: 'eight clients, get', name: 'get', clients: 8, count: 4000 },
  { title: `eight clients, list of ${PODS}`, name: 'list', clients: 8, count: 100 },
  { title: 'eight clients, patch', name: 'patch', clients: 8, count: 1200 },
  { title: 'eight clients, create', name: 'create', clients: 8, count: 1200 },
  { title: 'eight clients, patch with ten watches', name: 'watched', clients: 8, count: 600 },
  { title: 'one client, get', name: 'get', clients: 1, count: 2000 },
  { title: 'one client, create', name: 'create', clients: 1, count: 600 },
];

/** Processor seconds. */
interface Cost {
  servers: number;
  client: number;
}

/** One maker's servers and the client that asks them. */
class Side {
  readonly #load: ApiLoad;
  readonly #client: ChildProcess;
  readonly #answers: AsyncIterator<string>;

  constructor(load: ApiLoad, program: string, kubeconfig: string) {
    const client = spawn(program, [kubeconfig, String(PODS)], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#load = load;
    this.#client = client;
    this.#answers = createInterface(client.stdout)[Symbol.asyncIterator]();
  }

  /** Runs one round of a row, and adds its cost to `sum`. */
  async run({ name, clients, count }: Row, sum: Cost): Promise<void> {
    const servers = await this.#load.cpuSecondsOf(async () => {
      this.#client.stdin?.write(`${name} ${clients} ${count / ROUNDS}\n`);
      const answer = await this.#answers.next();
      if (answer.done === true) throw new Error('the client has failed');
      sum.client += Number(answer.value);
    });
    sum.servers += servers;
  }

  close(): void {
    this.#client.kill();
  }
}

async function inTurns(sides: readonly Side[], row: Row): Promise<Cost[]> {
  const sums = sides.map((side) => ({ side, servers: 0, client: 0 }));
  for (let round = 0; round < ROUNDS; round += 1) for (const sum of sums) await sum.side.run(row, sum);
  return sums;
}

function lineOf({ title, count }: Row, [ours, theirs]: readonly Cost[]): string {
  if (ours === undefined || theirs === undefined) throw new Error('two sides are needed');
  const both = (part: keyof Cost): string =>
    [ours, theirs].map((cost) => ((cost[part] * 1000) / count).toFixed(2).padStart(5)).join(', ');
  const together = (theirs.servers + theirs.client) / (ours.servers + ours.client);
  const ratios = `servers ${(theirs.servers / ours.servers).toFixed(2)} ×, together ${together.toFixed(2)} ×`;
  return `${title.padEnd(38)} servers ${both('servers')}   client ${both('client')}   ${ratios}`;
}

/** With the module that test/conformance/build.sh has left beside the programs. */
function buildClient(): string {
  const program = twin('client-go');
  const source = join(import.meta.dirname, 'client-go/main.go');
  const env = { ...process.env, GOFLAGS: '-mod=mod', CGO_ENABLED: '0' };
  execFileSync('go', ['build', '-o', program, source], { cwd: twin('../module'), env, stdio: 'inherit' });
  return program;
}

async function open(cluster: TwinCluster, maker: Maker, program: string): Promise<Side> {
  const { load, port } = await startServers(cluster, maker, PODS);
  const admin = { commonName: 'admin', organizations: ['system:masters'] };
  return new Side(load, program, await cluster.kubeconfig('client', port, admin));
}

if (MAKERS.length < 2) console.log('skipped: BRAMBLE_TWIN_DIR does not name the folder of upstream’s programs');
else {
  const program = buildClient();
  const clusters: TwinCluster[] = [];
  const sides: Side[] = [];
  try {
    for (const maker of MAKERS) {
      const cluster = await openReleasedCluster();
      clusters.push(cluster);
      sides.push(await open(cluster, maker, program));
    }
    console.log('processor seconds per 1,000 requests: ours, upstream’s');
    for (const row of ROWS.filter(({ title }) => title.includes(process.argv[2] ?? ''))) {
      if (row.isCold !== true) await inTurns(sides, row);
      console.log(lineOf(row, await inTurns(sides, row)));
    }
  } finally {
    for (const side of sides) side.close();
    for (const cluster of clusters) await cluster.close();
  }
}
