import { once } from 'node:events';
import { connect } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { rawConnection, startServerProcess } from './server-process.ts';

const PING_MS = 1000;
const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const NO_SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

void t.test('a client that answers no ping is dropped; a quiet watch stays', { timeout: 100_000 }, async (t) => {
  const server = await startServerProcess({ pingMs: PING_MS });
  t.teardown(() => server.close());
  const session = connect(server.url, { ca: server.ca, cert: server.admin.certPem, key: server.admin.keyPem });
  t.teardown(() => session.destroy());
  const watch = session.request({ ':path': '/api/v1/pods?watch=1' }).resume();
  await once(watch, 'response');

  const silent = await rawConnection(server, { alpn: 'h2' });
  silent.write(Buffer.concat([Buffer.from(PREFACE), NO_SETTINGS]));
  await t.resolves(once(silent.resume(), 'close', { signal: AbortSignal.timeout(30 * PING_MS) }));
  await sleep(2 * PING_MS);
  t.equal(watch.closed, false);
});
