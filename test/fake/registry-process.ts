import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

/**
 * A registry: `node registry-process.ts <folder> <port> [user:password]`. The folder is an unpacked OCI
 * image layout; a name that no image there has gets the first one (OCI distribution-spec v1.1, pull alone).
 */

const [folder = '', port = '', credentials] = process.argv.slice(2);
const wanted = `Basic ${Buffer.from(credentials ?? '').toString('base64')}`;
const index = JSON.parse(readFileSync(join(folder, 'index.json'), 'utf8')) as {
  readonly manifests: readonly {
    readonly digest: string;
    readonly mediaType: string;
    readonly annotations?: Readonly<Record<string, string>>;
  }[];
};

const server = createServer((request, response) => {
  if (credentials !== undefined && request.headers.authorization !== wanted) {
    response.writeHead(401, { 'WWW-Authenticate': 'Basic realm="private"' }).end();
    return;
  }
  const [, kind, reference = ''] = /\/(manifests|blobs)\/([\w.:-]+)(?:\?|$)/.exec(request.url ?? '') ?? [];
  const name = `${/^\/v2(\/.*)\/manifests\//.exec(request.url ?? '')?.[1]}:${reference}`;
  const manifest =
    index.manifests.find(
      ({ digest, annotations }) => digest === reference || annotations?.['io.containerd.image.name']?.endsWith(name),
    ) ?? index.manifests[0];
  const digest = kind === 'manifests' ? (manifest?.digest ?? '') : reference;
  const content = readFileSync(join(folder, 'blobs', digest.replace(':', '/')));
  const type = kind === 'manifests' ? (manifest?.mediaType ?? '') : 'application/octet-stream';
  response.writeHead(200, { 'Content-Type': type, 'Content-Length': content.length, 'Docker-Content-Digest': digest });
  response.end(request.method === 'HEAD' ? undefined : content);
});
server.listen(Number(port), () => process.stdout.write('ready\n'));
