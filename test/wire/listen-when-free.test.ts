import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import t from 'tap';
import { listenWhenFree } from '../../src/wire/listen-when-free.ts';
import { silentLog } from '../../src/process/log.ts';

void t.test('a server gets its port once the program that held it is gone, and can be closed before', async (t) => {
  const holder = createServer().listen(0, '127.0.0.1');
  await once(holder, 'listening');
  const address = { host: '127.0.0.1', port: (holder.address() as AddressInfo).port };

  const impatient = createServer();
  const refused = new Promise((resolve) => impatient.once('error', resolve));
  listenWhenFree(impatient, address, silentLog, 10);
  t.match(await refused, { code: 'EADDRINUSE' });
  const closed = once(impatient, 'close');
  impatient.close();
  await closed;

  const server = createServer();
  const listening = new Promise<void>((resolve) => server.once('listening', resolve));
  listenWhenFree(server, address, silentLog, 10);
  await new Promise((resolve) => server.once('error', resolve));
  holder.close();
  await listening;
  t.same(server.address(), { address: address.host, port: address.port, family: 'IPv4' });
  server.close();
});
