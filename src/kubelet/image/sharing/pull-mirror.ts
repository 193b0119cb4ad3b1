import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { readFileIfThere } from '../../../host/file.ts';
import { createHttpServer } from '../../../wire/http.ts';
import { ACCESS_HEADER } from './serve-blob.ts';
import type { Access } from './shared-images.ts';

/** containerd's `config_path`. It reads both at each pull, and takes the first that has a folder for the registry. */
export interface HostsFolders {
  /** Holds the mirror of the pull that is under way, and nothing else. */
  readonly own: string;
  readonly owners: string;
}

interface MirrorOptions {
  readonly registry: string;
  readonly folders: HostsFolders;
  /** Whether the mirror may say that the image exists. Otherwise the registry does, and so checks the pod's credentials. */
  readonly resolves: boolean;
  /** The first board's answer that has the blob. */
  readonly fetch: (digest: string, signal: AbortSignal) => Promise<IncomingMessage | undefined>;
}

const REGISTRY = /^[a-z\d][a-z\d.-]*(:\d+)?$/i;

/** A registry mirror on loopback for the time of one pull. It passes on blobs by digest, and containerd checks each. */
export class PullMirror {
  /** Whether containerd came as far as fetching. */
  wasAsked = false;
  /** The word of the board that has resolved the image. */
  access: Access | undefined;
  readonly #options: MirrorOptions;
  /** Pods on the host's network reach the port too. */
  readonly #token = randomBytes(16).toString('hex');

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  /** Runs `pull` with the mirror in front of the registry and of the owner's own mirrors. */
  async during<T>(pull: () => Promise<T>): Promise<T> {
    const server = createHttpServer((request, response) => {
      this.#answer(request, response).catch(() => response.destroy());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    try {
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${this.#token}`;
      await this.#announce(url).catch(async () => withdrawMirror(this.#options.folders));
      return await pull();
    } finally {
      server.close().closeAllConnections();
      await withdrawMirror(this.#options.folders);
    }
  }

  async #announce(url: string): Promise<void> {
    const { registry, folders } = this.#options;
    if (!REGISTRY.test(registry)) return;
    const names = [registry.replace(/:(\d+)$/, '_$1_'), registry, '_default'];
    const owners = names.map((name) => join(folders.owners, name)).find((path) => existsSync(path));
    const text = owners === undefined ? '' : await readFileIfThere(join(owners, 'hosts.toml'));
    // A folder of certificates in Docker's layout: containerd would ignore them beside a hosts.toml.
    if (text === undefined) return;
    const folder = join(folders.own, registry);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    if (owners !== undefined) await cp(owners, folder, { recursive: true, dereference: true });
    // Hosts are tried in their order, and keys above the first table belong to the registry itself.
    const mirror = `\n[host."${url}"]\n  capabilities = ["pull"]\n`;
    const at = text.search(/^\s*\[/m);
    await writeFile(join(folder, 'hosts.toml'), at < 0 ? text + mirror : text.slice(0, at) + mirror + text.slice(at));
  }

  async #answer({ method, url = '' }: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, token, digest = ''] =
      /^\/(\w+)\/v2\/.+\/(?:blobs|manifests)\/(sha256:[0-9a-f]{64})(?:\?|$)/.exec(url) ?? [];
    const isWanted = token === this.#token && (method === 'GET' || (method === 'HEAD' && this.#options.resolves));
    const gone = new AbortController();
    response.once('close', () => response.writableFinished || gone.abort());
    this.wasAsked ||= isWanted && method === 'GET';
    const found = isWanted ? await this.#options.fetch(digest, gone.signal) : undefined;
    if (found === undefined) return void response.writeHead(404).end();
    const { 'content-type': type = '', 'content-length': bytes = 0, [ACCESS_HEADER]: access = '' } = found.headers;
    const secrets = String(access)
      .split(',')
      .filter((secret) => secret.includes('/'));
    if (method === 'HEAD') this.access = { isPublic: access === 'public', secrets };
    response.writeHead(200, { 'content-type': type, 'content-length': bytes, 'docker-content-digest': digest });
    await pipeline(found, response);
  }
}

/** Takes the mirror out of containerd's configuration, also one that a crash has left. */
export async function withdrawMirror({ own }: HostsFolders): Promise<void> {
  await rm(own, { recursive: true, force: true });
}
