import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { waitForConfig } from '../../src/board/run-join-part.ts';
import { silentLog } from '../../src/process/log.ts';

void t.test('waitForConfig() says once what is wrong, and goes on when it is mended', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-config-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const path = join(folder, 'config.yaml');
  await writeFile(path, 'role: king\nname: w1\n');
  const said: unknown[] = [];
  const log = { ...silentLog, warn: (_: string, fields?: object) => void said.push(fields) };
  const waiting = waitForConfig(path, log, AbortSignal.timeout(30_000));
  await new Promise((resolve) => setTimeout(resolve, 3_000)); // it looks every two seconds
  await writeFile(path, 'role: worker\nname: w1\n');
  t.match(await waiting, { name: 'w1', role: 'worker' });
  t.match(said, [{ why: /role must be 'control' or 'worker': got "king"/ }]);
  t.equal(said.length, 1);
});
