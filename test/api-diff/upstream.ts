import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { openTwinCluster, startApiServer, startStore, type TwinCluster } from '../cli/twin/twin-cluster.ts';
import { digest, type Case } from './cases.ts';
import { Sender, type Verdict } from './sender.ts';

/** The verdicts of kube-apiserver. It is started on loopback at the first case that the cache file lacks. */
export class Upstream {
  readonly #file: string;
  /** Lines of the cache file by the digest of their request. */
  readonly #known = new Map<string, string>();
  #cluster: TwinCluster | undefined;
  #sender: Sender | undefined;

  constructor(cacheFile: string) {
    this.#file = cacheFile;
    const lines = existsSync(cacheFile) ? readFileSync(cacheFile).toString().split('\n') : [];
    for (const line of lines) this.#known.set(line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1));
  }

  async verdictOn(one: Case): Promise<Verdict> {
    const key = digest(JSON.stringify([one.id, one.specimen.object, one.value]));
    const known = this.#known.get(key);
    if (known !== undefined) return JSON.parse(known) as Verdict;
    this.#sender ??= await this.#start();
    const verdict = await this.#sender.send(one);
    appendFileSync(this.#file, `${key} ${JSON.stringify(verdict)}\n`);
    return verdict;
  }

  async close(): Promise<void> {
    await this.#sender?.close();
    await this.#cluster?.close();
  }

  async #start(): Promise<Sender> {
    if (process.env['BRAMBLE_TWIN_DIR'] === undefined)
      throw new Error('BRAMBLE_TWIN_DIR must name the folder that holds kube-apiserver');
    const cluster = await openTwinCluster();
    this.#cluster = cluster;
    const store = await startStore(cluster, 'bramble');
    const port = await startApiServer(cluster, 'upstream', store, 'apiserver', ['--allow-privileged']);
    const subject = { commonName: 'kubernetes-admin', organizations: ['system:masters'] };
    const ca = readFileSync(cluster.file('ca.crt'), 'utf8');
    const sender = new Sender({ url: `https://127.0.0.1:${port}`, ca, admin: await cluster.sign(subject) });
    await sender.prepare();
    return sender;
  }
}
