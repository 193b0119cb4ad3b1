import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import t from 'tap';
import { fetchImage, PINNED, suiteOf } from '../../../src/shelf/card/system-image.ts';

void t.test('an image is fetched once, and used only when its sum is right', async (t) => {
  const image = Buffer.alloc(100_000, 'image');
  const sha256 = createHash('sha256').update(image).digest('hex');
  let requests = 0;
  const server = createServer((request, response) => {
    requests += 1;
    response.writeHead(request.url === '/os-trixie.img' ? 200 : 404, { 'content-length': image.length }).end(image);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  const folder = t.testdir({});
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/os-trixie.img`;
  const shares: number[] = [];
  const fetched = async (wanted: { url: string; sha256: string }): Promise<string> =>
    fetchImage(wanted, folder, (share) => shares.push(share));

  await t.rejects(fetched({ url, sha256: '0'.repeat(64) }), { message: /is damaged or another file/ });
  await t.rejects(fetched({ url: `${url}.old`, sha256 }), { message: /answers 404/ });
  t.same(await readdir(folder), [], 'nothing half-fetched stays');
  const path = await fetched({ url, sha256 });
  t.equal(path, join(folder, 'os-trixie.img'));
  t.ok((await readFile(path)).equals(image));
  t.equal(shares.at(-1), 1);
  await fetched({ url, sha256 });
  t.equal(requests, 3);
});

void t.test('the images that we know are of the Debian under whose name they stand', (t) => {
  for (const [suite, { url }] of Object.entries(PINNED)) t.equal(suiteOf(basename(url)), suite);
  t.end();
});
