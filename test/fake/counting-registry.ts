import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Image, manifestOf } from '../../src/images/oci-archive.ts';

/** A registry in memory, without TLS, that counts what is fetched (OCI distribution-spec v1.1, pull alone). */
export class CountingRegistry {
  /** How often each manifest and blob was sent, by digest. */
  readonly fetches = new Map<string, number>();
  /** `user:password`, by repository. */
  readonly passwords = new Map<string, string>();
  /** The status with which each GET fails. HEAD goes on, as under Docker Hub's limit. */
  refusal: number | undefined;
  /** `address:port` */
  host = '';
  readonly #blobs = new Map<string, { readonly mediaType: string; readonly content: Buffer }>();
  readonly #tags = new Map<string, string>();
  readonly #server = createServer((request, response) => this.#answer(request, response));

  async listen(address = '127.0.0.1'): Promise<this> {
    await once(this.#server.listen(0, address), 'listening');
    this.host = `${address}:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  /** Adds an image by `repository:tag`. @returns its full name, and its name by digest */
  push(image: Image): { name: string; reference: string } {
    const { digest } = manifestOf(image, (type, content) => {
      const mediaType = `application/vnd.oci.image.${type}`;
      const own = `sha256:${createHash('sha256').update(content).digest('hex')}`;
      this.#blobs.set(own, { mediaType, content });
      return { mediaType, digest: own, size: content.length };
    });
    this.#tags.set(image.name, digest);
    return { name: `${this.host}/${image.name}`, reference: `${this.host}/${image.name.split(':')[0]}@${digest}` };
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #answer({ url = '', method, headers }: IncomingMessage, response: ServerResponse): void {
    const [, repository = '', reference = ''] = /^\/v2\/(.+)\/(?:manifests|blobs)\/([^/?]+)/.exec(url) ?? [];
    const password = this.passwords.get(repository);
    const digest = this.#tags.get(`${repository}:${reference}`) ?? reference;
    const blob = this.#blobs.get(digest);
    if (password !== undefined && headers.authorization !== `Basic ${btoa(password)}`)
      response.writeHead(401, { 'www-authenticate': 'Basic realm="private"' }).end();
    else if (blob === undefined) response.writeHead(404).end();
    else if (method === 'GET' && this.refusal !== undefined) response.writeHead(this.refusal).end();
    else {
      if (method === 'GET') this.fetches.set(digest, (this.fetches.get(digest) ?? 0) + 1);
      const { mediaType, content } = blob;
      const about = { 'content-type': mediaType, 'content-length': content.length, 'docker-content-digest': digest };
      response.writeHead(200, about).end(content);
    }
  }
}
