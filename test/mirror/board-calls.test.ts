import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { boardCaller, createBoardServer } from '../../src/mirror/board-calls.ts';
import { createAuthority, issue } from '../../src/pki/pki.ts';
import { answerByLine } from '../../src/wire/line-call.ts';

void t.test('both ends show the certificate that is in their files now', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-calls-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const [certFile = '', keyFile = '', caFile = ''] = ['crt', 'key', 'ca'].map((name) => join(folder, name));
  const identity = { certFile, keyFile, caFile, servingCertFile: certFile, servingKeyFile: keyFile };
  const renew = async (board: string): Promise<void> => {
    const nowMs = Date.now();
    const authority = await createAuthority('k', nowMs);
    const subject = { commonName: `system:node:${board}`, organizations: ['system:nodes'] };
    const pair = await issue({ authority, subject, usages: ['client', 'server'], lifetimeMs: 60_000, nowMs });
    await writeFile(certFile, pair.certPem);
    await writeFile(keyFile, pair.keyPem);
    await writeFile(caFile, authority.certPem);
  };
  await renew('a');
  const server = createBoardServer(identity, (socket, caller) => {
    void answerByLine(socket, async () => caller, AbortSignal.timeout(10_000)).then(() => socket.destroySoon());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const call = boardCaller(identity, async () => ({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }));
  const seenBy = async (board: string): Promise<unknown> => {
    const { result, socket } = await call(board, {}, 10_000);
    socket.destroy();
    return result;
  };

  t.same([await seenBy('a'), await seenBy('a')], ['a', 'a']);
  await renew('b');
  t.equal(await seenBy('b'), 'b');
  await t.rejects(seenBy('a'), /the certificate is not that of a/);
});
