import { Agent } from 'node:https';
import type { UnknownObject } from '../../src/api/objects.ts';
import { call, type Answer } from '../apiserver/http-client.ts';
import type { TestCluster } from '../apiserver/test-cluster.ts';
import { changed, type Case } from './cases.ts';
import type { Specimen } from './generate-objects.ts';

/** A server's answer to a case. Code 0: the case is an update, and the server refused the object that it starts from. */
export interface Verdict {
  readonly code: number;
  readonly body: UnknownObject;
  readonly warnings: string;
}

type Server = Pick<TestCluster, 'url' | 'ca' | 'admin'>;

/** The server itself writes the status of some new objects, which makes an update lose. */
const ATTEMPTS_MAX = 20;

/** Sends cases to one server as dry runs. Only the object that updates start from is stored, and deleted after them. */
export class Sender {
  readonly #server: Server;
  readonly #agent = new Agent({ keepAlive: true });
  #stored: { readonly specimen: Specimen; readonly path: string; readonly created: Answer } | undefined;

  constructor(server: Server) {
    this.#server = server;
  }

  /** Makes what the specimens refer to, once the server is ready. */
  async prepare(): Promise<void> {
    const isReady = async (): Promise<boolean> => (await this.#call('GET', '/api/v1/namespaces/default')).code === 200;
    while (!(await isReady().catch(() => false))) await new Promise((resolve) => setTimeout(resolve, 200));
    for (const name of ['default', 'web'])
      await this.#call('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name } });
  }

  async send(one: Case): Promise<Verdict> {
    if (one.verb === 'update') return this.#update(one);
    await this.#removeStored();
    const { collection, specimen, value } = one;
    const object = changed(specimen.object, specimen.path, value);
    if (one.verb === 'create') return verdictOf(await this.#call('POST', `${collection}?dryRun=All`, object));
    const path = `${pathOf(one)}?dryRun=All&fieldManager=kubectl`;
    return verdictOf(await this.#call('PATCH', path, object, 'application/apply-patch+yaml'));
  }

  async close(): Promise<void> {
    await this.#removeStored();
    this.#agent.destroy();
  }

  async #update(one: Case): Promise<Verdict> {
    const { collection, specimen, value } = one;
    const path = pathOf(one);
    if (this.#stored?.specimen !== specimen) {
      await this.#removeStored();
      this.#stored = { specimen, path, created: await this.#call('POST', collection, specimen.object) };
    }
    let current = this.#stored.created;
    if (current.code !== 201) return { code: 0, body: {}, warnings: '' };
    for (let attempt = 1; ; attempt += 1) {
      const answer = await this.#call('PUT', `${path}?dryRun=All`, changed(current.json ?? {}, specimen.path, value));
      if (!answer.text.includes('the object has been modified') || attempt === ATTEMPTS_MAX) return verdictOf(answer);
      current = await this.#call('GET', path);
    }
  }

  async #removeStored(): Promise<void> {
    const { path, created } = this.#stored ?? {};
    this.#stored = undefined;
    if (created?.code !== 201) return;
    const deleted = await this.#call('DELETE', `${path}?gracePeriodSeconds=0&propagationPolicy=Background`);
    if (!deleted.text.includes('"finalizers"')) return;
    await this.#call('PATCH', `${path}`, { metadata: { finalizers: null } }, 'application/merge-patch+json');
  }

  async #call(method: string, path: string, body?: object, type = 'application/json'): Promise<Answer> {
    const headers = { 'content-type': type, 'user-agent': 'api-diff' };
    return call(this.#server, method, path, { agent: this.#agent, headers, ...(body === undefined ? {} : { body }) });
  }
}

function pathOf({ collection, specimen }: Case): string {
  return `${collection}/${(specimen.object as UnknownObject).metadata?.name}`;
}

function verdictOf({ code, json = {}, headers }: Answer): Verdict {
  return { code, body: json, warnings: headers.warning ?? '' };
}
