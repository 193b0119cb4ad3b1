import { once } from 'node:events';
import { createServer } from 'node:net';
import t from 'tap';
import { silentLog } from '../../src/process/log.ts';
import { runStatusServer } from '../../src/wire/status-server.ts';
import { createFakeClock } from '../fake/clock.ts';
import { freePort } from '../fake/free-port.ts';

void t.test('runStatusServer() waits for a port that another program holds, and ends only when aborted', async (t) => {
  const place = { host: '127.0.0.1', port: await freePort() };
  const other = createServer().listen(place.port, place.host);
  await once(other, 'listening');
  const clock = createFakeClock();
  const stop = new AbortController();
  const respond = (path: string, response: { end(text: string): unknown }): void => void response.end(path);
  const running = runStatusServer({ ...place, respond, log: silentLog, clock }, stop.signal);
  while (clock.sleeping === 0) await new Promise((resolve) => setTimeout(resolve, 5));

  await once(other.close(), 'close');
  await clock.advance(30_000);
  const answer = await fetch(`http://${place.host}:${place.port}/healthz?verbose`);
  t.equal(await answer.text(), '/healthz');
  stop.abort();
  await running;
});
