import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import packet, { type Answer } from 'dns-packet';
import { openTwinCluster, twin } from '../../cli/twin/twin-cluster.ts';
import { until } from '../../controller/real-cluster.ts';
import type { Proofs } from '../../fake/acme-authority.ts';
import { freePort } from '../../fake/free-port.ts';

/** A server that signs certificates by ACME. */
export interface Authority {
  /** The certificate by which its HTTPS is known. */
  readonly root: string;
  url(path: string): string;
  stop(): unknown;
}

/** Let's Encrypt's own test authority, to which every name leads to loopback. It refuses one nonce in twenty, on purpose. */
export async function startPebble(proofs: Proofs): Promise<Authority> {
  const pages = createHttpServer(({ headers, url = '' }, response) => {
    void proofs.page?.(headers.host ?? '', url).then((text) => response.end(text));
  });
  const names = createServer((socket) => socket.on('data', (asked: Buffer) => socket.end(answerTo(asked, proofs))));
  const cluster = await openTwinCluster();
  const { file } = cluster;
  const listenAddress = `127.0.0.1:${await freePort()}`;
  const pebble = {
    listenAddress,
    certificate: file('api.crt'),
    privateKey: file('api.key'),
    httpPort: await portOf(pages),
  };
  await writeFile(file('pebble.json'), JSON.stringify({ pebble }));
  const flags = ['-strict', `-config=${file('pebble.json')}`, `-dnsserver=127.0.0.1:${await portOf(names)}`];
  cluster.start('pebble', twin('pebble'), flags, { PEBBLE_VA_NOSLEEP: '1' });
  await until(async () => (await cluster.log('pebble')).includes('ACME directory available'));
  return {
    root: await readFile(file('ca.crt'), 'utf8'),
    url: (path) => `https://${listenAddress}${path.replace('/directory', '/dir')}`,
    async stop() {
      await cluster.close();
      for (const server of [pages, names]) server.close();
    },
  };
}

function answerTo(asked: Buffer, proofs: Proofs): Buffer {
  const { id, questions = [] } = packet.streamDecode(asked);
  const answers = questions.flatMap(({ type, name }): Answer[] => {
    if (type === 'A') return [{ type, name, data: '127.0.0.1' }];
    return type === 'TXT' ? (proofs.records?.(`${name}.`) ?? []).map((data) => ({ type, name, data })) : [];
  });
  return packet.streamEncode({ type: 'response', id, questions, answers });
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
