import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text as readAll } from 'node:stream/consumers';
import t from 'tap';
import { problemSet } from '../../../src/shelf/status/notice-plan.ts';
import { notifyOwner } from '../../../src/shelf/status/notify-owner.ts';
import { webhookOf, webhookSecret } from '../../../src/shelf/status/webhook.ts';
import { createHttpServer } from '../../../src/wire/http.ts';
import { FakeApiClient } from '../../fake/api-client.ts';

void t.test('notifyOwner() posts a problem once when it has lasted, and once when it is over', async (t) => {
  const posted: string[] = [];
  let status = 200;
  const server = createHttpServer((request, response) => {
    void readAll(request).then((body) => {
      if (status === 200) posted.push(body);
      return response.writeHead(status).end();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret-topic`;
  const webhook = webhookOf(webhookSecret({ url, isJson: false }));
  const client = new FakeApiClient(() => new Date());
  let last = problemSet([]);
  const look = async (...texts: string[]): Promise<void> => {
    const [before, now] = [last, problemSet(texts.map((text) => ({ about: 'board w1', text, next: '' })))];
    last = now;
    await notifyOwner(client, webhook, { before, now });
  };
  await look('it is hot');
  await look();
  await look('it is silent for 1 min');
  t.same(posted, [], 'not what flickers');
  status = 500;
  await t.rejects(look('it is silent for 3 min'), /^127\.0\.0\.1:\d+ answers 500$/);
  status = 200;
  for (const age of ['5 min', '3 h', '2 days']) await look(`it is silent for ${age}`);
  for (let i = 0; i < 3; i += 1) await look();
  t.same(posted, ['board w1: it is silent for 5 min', 'Over: board w1: it is silent for 5 min']);
});
