import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { createHttpServer } from '../../src/wire/http.ts';
import { answerFromFolder, parseRestPath } from '../../src/provisioner/rest-folder.ts';
import { listCopies, makeCopy, readCopy, type Repository, tidyCopies } from '../../src/provisioner/restic.ts';

// The real restic, against our own server of its protocol.
void t.test('a folder is copied to another board, checked, and read back as it was', async (t) => {
  const { signal } = new AbortController();
  const folder = await mkdtemp(join(tmpdir(), 'bramble-copies-'));
  const server = createHttpServer((request, response) => {
    const path = parseRestPath(request.url ?? '');
    if (path === undefined) throw new Error(`restic asks for ${request.url}`);
    // restic leaves when it has seen enough.
    answerFromFolder({ request, response, path }, join(folder, 'there', path.repository)).catch(() =>
      response.destroy(),
    );
  });
  t.teardown(async () => {
    server.close();
    server.closeAllConnections();
    await rm(folder, { recursive: true, force: true });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const url = `rest:http://127.0.0.1:${port}/default_data`;
  const repository: Repository = { url, password: 'secret', environment: {}, flags: [] };

  const data = join(folder, 'default_data');
  await mkdir(data);
  await chmod(data, 0o700);
  await writeFile(join(data, 'letter'), 'dear');
  const first = await makeCopy(repository, data, signal);
  await writeFile(join(data, 'letter'), 'gone');
  await makeCopy(repository, data, signal);
  await tidyCopies(repository, Date.parse('2026-12-18T03:00:00Z'), signal);

  const back = await readCopy(repository, first.slice(0, 8), join(folder, 'back'), signal);
  t.equal(await readFile(join(back, 'letter'), 'utf8'), 'dear');
  t.equal((await stat(back)).mode & 0o777, 0o700, 'a database that insists on its mode finds it');

  const onDisk = join(folder, 'there/default_data');
  const fromDisk = await readCopy({ ...repository, url: onDisk }, 'latest', join(folder, 'disk'), signal);
  t.equal(await readFile(join(fromDisk, 'letter'), 'utf8'), 'gone', 'also with no server left');

  const [block = ''] = (await readdir(join(onDisk, 'data'), { recursive: true })).filter((path) => path.length > 64);
  await writeFile(join(onDisk, 'data', block), 'rot');
  await t.rejects(tidyCopies(repository, 0, signal), /restic (forget|check)/, 'damage is told');
  await t.rejects(listCopies({ ...repository, password: 'wrong' }, signal), /restic snapshots: .*password/);
});
