import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createServer } from 'node:tls';
import t from 'tap';
import { type ControlKeys, readControlKeys, readFirstTokens } from '../../../src/bootstrap/authorities.ts';
import { localCertificates, renewLocalCertificates } from '../../../src/bootstrap/board-certificates.ts';
import { checkBoardConfig } from '../../../src/bootstrap/board-config.ts';
import { boardFiles, keyPair } from '../../../src/bootstrap/board-files.ts';
import { proveServer } from '../../../src/bootstrap/discovery.ts';
import { keysAt, planRotation } from '../../../src/bootstrap/key-stages.ts';
import { CONTROL_KEYS, controlKeysOf, publishCluster } from '../../../src/bootstrap/publish.ts';
import { loadKubeconfig } from '../../../src/client/kubeconfig.ts';
import { secrets } from '../../../src/client/resources.ts';
import { belongsTogether, certificatesIn, publicKeyHash } from '../../../src/pki/pki.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { openClusterKeys, shelfKubeconfig } from '../../../src/shelf/card/cluster-keys.ts';
import { isCertificateDue, renewCertificate } from '../../../src/shelf/lifecycle/mend-kubeconfig.ts';
import { retireKeys, rotateKeys } from '../../../src/shelf/lifecycle/rotate-keys.ts';
import { modelCluster, ModelShelf } from './model-shelf.ts';

t.setTimeout(180_000);
const LONG = { timeout: 120_000 };
const DAY_MS = 86_400_000;
const root = t.testdir({});
const { config: board } = checkBoardConfig({ role: 'control' }, 'c1');
if (board === undefined) throw new Error('no config');

/** What `bramble flash` leaves on the owner's machine. */
async function laptop(name: string, madeMs: number) {
  const made = await openClusterKeys(join(root, name, 'bramble-keys'), madeMs);
  const path = join(root, name, 'kubeconfig');
  await writeFile(path, `# mine\n${await shelfKubeconfig(made, { api: '127.0.0.1', boards: {} }, madeMs)}`);
  return {
    path,
    files: made.files,
    keys: (await readControlKeys(made.files)) as ControlKeys,
    config: await loadKubeconfig(path),
  };
}

void t.test('boards of neighbouring stages accept each other, and running pods accept all', LONG, async (t) => {
  const { keys: old } = await laptop('stages', Date.now());
  const rotation = await planRotation(old, Date.now());
  const stages = [old, ...(['trust', 'sign', 'retire'] as const).map((stage) => keysAt(stage, rotation))];
  const files = boardFiles(join(root, 'board'));
  const wanted = localCertificates(board, '127.0.0.1').filter(({ name }) => name === 'apiserver' || name === 'admin');
  const read = async (name: string) => ({
    cert: await readFile(keyPair(files, name).cert),
    key: await readFile(keyPair(files, name).key),
  });
  const sides = [];
  for (const keys of stages) {
    await renewLocalCertificates(files, keys, wanted, Date.now());
    sides.push({ ca: keys.cluster.certPem, server: await read('apiserver'), client: await read('admin') });
  }
  const rows: string[] = [];
  for (const { ca, server: own } of sides) {
    const server = createServer({ ...own, ca, requestCert: true, rejectUnauthorized: false }, (socket) =>
      socket.on('error', () => undefined).end(socket.authorized ? 'y' : 'n'),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const answers = sides.map(async (side) =>
      once(connect({ host: '127.0.0.1', port, ca: side.ca, ...side.client }), 'data').then(String, () => '-'),
    );
    rows.push((await Promise.all(answers)).join(''));
    t.equal(
      await proveServer('127.0.0.1', port, publicKeyHash(ca)),
      certificatesIn(ca)[0],
      'a board that joins gets the root',
    );
    server.close();
  }
  // A row for each server, a column for each client. `n`: the server refuses; `-`: the client does.
  t.same(rows, ['yyn-', 'yyy-', 'yyyy', 'nnyy']);
});

void t.test('a rotation that is interrupted after each board goes on, and no stage begins early', LONG, async (t) => {
  const names = ['w1', 'c1', 'c2', 'c3'];
  const [shelf, { client }] = [new ModelShelf(names), modelCluster(names)];
  const { path, files, keys: old, config } = await laptop('rotation', Date.now());
  await publishCluster(client, { files, config: board, keys: old, log }, new AbortController().signal);
  const tokens = await readFirstTokens(files);
  for (const one of shelf.boards) one.given = { caPem: old.cluster.certPem };
  const clock = { ...shelf.options.clock, nowMs: () => Date.now() };
  const options = {
    ...shelf.options,
    clock,
    client,
    config,
    openBoards: async () => shelf.boards,
    agree: async () => undefined,
  };
  const withInterruptions = async (run: typeof rotateKeys): Promise<void> => {
    for (let isDone = false; !isDone; shelf.nowMs += 20_000)
      isDone = await new Promise<boolean>((resolve, reject) => {
        Object.assign(shelf, { endsAtMs: shelf.nowMs + 2_000, onInterrupted: () => resolve(false) });
        run(options).then(() => resolve(true), reject);
      });
  };
  await t.rejects(retireKeys(options), /there are no old keys/);
  await withInterruptions(rotateKeys);
  await withInterruptions(retireKeys);
  t.equal(shelf.orders.join(), Array(3).fill('keys c1,keys c2,keys c3,keys w1').join());
  const now = controlKeysOf(await client.get(secrets, CONTROL_KEYS.namespace, CONTROL_KEYS.name));
  const caPem = now.cluster.certPem;
  t.not(publicKeyHash(caPem), publicKeyHash(old.cluster.certPem));
  t.same(
    [shelf.board('c3').given, shelf.board('w1').given, await readControlKeys(files)],
    [{ caPem, keys: now }, { caPem }, now],
  );
  t.equal(now.ringKey, old.cluster.keyPem, 'Secrets and their backups still open');
  const { ca, cert = '', key = '' } = await config.load();
  t.same([ca, belongsTogether(cert, key, caPem), (await readFile(path, 'utf8')).slice(0, 6)], [caPem, true, '# mine']);
  const fresh = await readFirstTokens(files);
  const kept = (await client.list(secrets)).items.flatMap(
    ({ metadata }) => /^bootstrap-token-(.*)|rotation/.exec(metadata?.name ?? '')?.slice(1) ?? [],
  );
  t.same(
    [kept.toSorted(), fresh?.worker.caHash],
    [[fresh?.control.id ?? '', fresh?.worker.id ?? ''].toSorted(), publicKeyHash(caPem)],
  );
  t.not(fresh?.worker.id, tokens?.worker.id);
});

void t.test('a dead kubeconfig is renewed by the keys beside it, and by no others', LONG, async (t) => {
  const { config, files } = await laptop('box', Date.now() - 730 * DAY_MS);
  const noBoards = async () => [];
  t.ok(await isCertificateDue(config, Date.now()));
  await renewCertificate(config, noBoards, Date.now());
  t.same(
    [
      await isCertificateDue(config, Date.now() + 240 * DAY_MS),
      await isCertificateDue(config, Date.now() + 250 * DAY_MS),
    ],
    [false, true],
  );
  await writeFile(join(files.pki, 'ca.crt'), (await laptop('other', Date.now())).keys.cluster.certPem);
  await t.rejects(renewCertificate(config, noBoards, Date.now() + 400 * DAY_MS), /ended on .*sudo bramble kubeconfig/);
});
