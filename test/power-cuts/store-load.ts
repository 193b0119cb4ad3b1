import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../../src/store/client/etcd-client.ts';
import type { Random } from '../sim/raft/random.ts';
import { until } from '../store/store-cluster.ts';

const [CLIENT_URL, PEER_URL] = ['http://127.0.0.1:2379', 'http://127.0.0.1:2380'];
const WRITERS = 3;
const KEYS_EACH = 40;
/** Large enough that segments roll and checkpoints are written every few boots. */
const VALUE_BYTES_MAX = 48 * 1024;

/** The value of write number `count`: its number and length, repeated. */
function valueOf(count: number, bytes: number): Buffer {
  return Buffer.alloc(bytes, `${count} ${bytes} `);
}

/** A store of one member, so that no other can make up for a loss, and writers that note what it has acknowledged. */
export class StoreLoad {
  acknowledged = 0;
  readonly #dataDir: string;
  readonly #random: Random;
  /** The number of the last acknowledged write, by key. */
  readonly #written = new Map<string, number>();
  #count = 0;
  #revision = 0;
  #running: { child: ChildProcess; ended: Promise<unknown>; client: EtcdClient; log: string[] } | undefined;

  constructor(dataDir: string, random: Random) {
    this.#dataDir = dataDir;
    this.#random = random;
  }

  start(): void {
    const options = {
      name: 'one',
      dataDir: this.#dataDir,
      listenClientUrls: [CLIENT_URL],
      advertiseClientUrls: [CLIENT_URL],
      listenPeerUrls: [PEER_URL],
      advertisePeerUrls: [PEER_URL],
      initialCluster: `one=${PEER_URL}`,
      initialClusterState: 'new',
      initialClusterToken: 'power-cuts',
      defersRenewals: true,
    };
    const child = spawn(process.execPath, [
      join(import.meta.dirname, '../store/store-process.ts'),
      JSON.stringify(options),
    ]);
    const log: string[] = [];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => log.push(String(chunk)));
    this.#running = { child, ended: once(child, 'exit'), client: new EtcdClient({ endpoints: [CLIENT_URL] }), log };
  }

  /** @throws Error when the store does not start, or has lost or damaged a write */
  async check(): Promise<void> {
    const { client, log } = this.#running ?? fail('the store is off');
    await until('the store listens', async () => log.join('').includes('listening\n'), 60_000).catch(() =>
      fail(`the store does not start: ${log.join('').slice(-800)}`),
    );
    const { kvs, header } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
    if (header.revision < this.#revision) fail(`the store is at revision ${header.revision}, after ${this.#revision}`);
    const found = new Map(kvs.map(({ key, value }) => [String(key), Buffer.from(value)]));
    for (const [key, wanted] of this.#written) {
      const value = found.get(key) ?? Buffer.alloc(0);
      const [count = 0, bytes = 0] = value.toString('latin1', 0, 32).split(' ').map(Number);
      if (count < wanted) fail(`the store has lost write ${wanted} of ${key}: it has ${count}`);
      if (!value.equals(valueOf(count, bytes))) fail(`write ${count} of ${key} is damaged`);
    }
    if (header.revision > 1) await client.compact(header.revision).catch(() => undefined); // compacted already
  }

  /** Writes until the store is killed or its disk fails. */
  async write(): Promise<void> {
    const { client } = this.#running ?? fail('the store is off');
    const writer = async (own: number): Promise<never> => {
      for (; ; await sleep(this.#random.below(40))) {
        const [key, count] = [`/${own}/${this.#random.below(KEYS_EACH)}`, (this.#count += 1)];
        const bytes = 32 + this.#random.below(this.#random.oneIn(2) ? 512 : VALUE_BYTES_MAX);
        const { header } = await client.put({ key: Buffer.from(key), value: valueOf(count, bytes) });
        this.#written.set(key, count);
        this.#revision = Math.max(this.#revision, header.revision);
        this.acknowledged += 1;
      }
    };
    await Promise.allSettled(Array.from({ length: WRITERS }, async (_, own) => writer(own)));
  }

  async kill(): Promise<void> {
    this.#running?.child.kill('SIGKILL');
    await this.#running?.ended;
    this.#running?.client.close();
    this.#running = undefined;
  }
}

function fail(why: string): never {
  throw new Error(why);
}
