import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { type ControlKeys, createControlKeys } from '../../src/bootstrap/authorities.ts';
import { checkBoardConfig } from '../../src/bootstrap/board-config.ts';
import { boardFiles, keyPair } from '../../src/bootstrap/board-files.ts';
import { writeKnownServers } from '../../src/bootstrap/discovery.ts';
import { runJoin } from '../../src/bootstrap/join.ts';
import { runKubeletCertificates } from '../../src/bootstrap/kubelet-certificates.ts';
import { nextKeysFile, writeKeyPair } from '../../src/bootstrap/next-keys.ts';
import { createToken, formatToken } from '../../src/bootstrap/token.ts';
import { certificateSigningRequests } from '../../src/client/resources.ts';
import { writeFileAtomic } from '../../src/host/file.ts';
import { silentLog } from '../../src/process/log.ts';
import { belongsTogether, issue, publicKeyHash, signRequest } from '../../src/pki/pki.ts';
import { FakeApiClient } from '../fake/api-client.ts';

const DAY_MS = 86_400_000;

/** A control board on loopback, as far as a worker that joins sees one. */
async function startCluster(t: Test): Promise<{ keys: ControlKeys; port: number }> {
  const keys = await createControlKeys(Date.now());
  const { certPem, keyPem } = await issue({
    authority: keys.cluster,
    subject: { commonName: 'kube-apiserver' },
    usages: ['server'],
    altNames: ['127.0.0.1'],
    nowMs: Date.now(),
    lifetimeMs: DAY_MS,
  });
  const server = createServer({ cert: certPem + keys.cluster.certPem, key: keyPem });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return { keys, port: (server.address() as AddressInfo).port };
}

/** Signs every request as soon as somebody looks at it. */
function signingClient({ cluster: authority }: ControlKeys): FakeApiClient & { close(): void } {
  const client = new FakeApiClient(() => new Date());
  const sign = async (name: string): Promise<void> => {
    const { items } = await client.list(certificateSigningRequests);
    const asked = items.find(({ metadata }) => metadata?.name === name);
    if (asked === undefined) return;
    const pem = Buffer.from(asked.spec.request, 'base64').toString();
    const signed = await signRequest(pem, { authority, usages: ['client'], nowMs: Date.now(), lifetimeMs: DAY_MS });
    const status = { certificate: Buffer.from(signed).toString('base64') };
    await client.update(certificateSigningRequests, { ...asked, status }, { subresource: 'status' });
  };
  client.onCall = async ({ verb, name }) => (verb === 'get' ? sign(name) : undefined);
  return Object.assign(client, { close: () => undefined });
}

void t.test('runJoin() takes a worker to the cluster of its token, also from one that is no more', async (t) => {
  const files = boardFiles(await mkdtemp(join(tmpdir(), 'bramble-join-')));
  t.teardown(async () => rm(join(files.data, '../../..'), { recursive: true }));
  for (const { keys, port } of [await startCluster(t), await startCluster(t)]) {
    await writeKnownServers(files.apiServers, [{ address: '127.0.0.1', port }]);
    const token = formatToken(createToken(publicKeyHash(keys.cluster.certPem)));
    const { config } = checkBoardConfig({ name: 'w1', role: 'worker', token }, 'w1');
    if (config === undefined) throw new Error('the configuration of this test is wrong');
    const openClient = (): ReturnType<typeof signingClient> => signingClient(keys);
    await runJoin({ config, files, openClient, log: silentLog }, AbortSignal.timeout(30_000));
    const pair = keyPair(files, 'kubelet-client');
    const [cert, key] = [await readFile(pair.cert, 'utf8'), await readFile(pair.key, 'utf8')];
    t.ok(belongsTogether(cert, key, keys.cluster.certPem));
  }
});

void t.test(
  'runJoin() lets a worker without a token start: dead certificate, half-written pair, new authority',
  async (t) => {
    const files = boardFiles(t.testdir({}));
    const [old, next] = [await createControlKeys(Date.now()), await createControlKeys(Date.now())];
    const subject = { commonName: 'system:node:w1', organizations: ['system:nodes'] };
    const dead = await issue({
      authority: old.cluster,
      subject,
      usages: ['client'],
      nowMs: Date.now() - 3 * DAY_MS,
      lifetimeMs: DAY_MS,
    });
    const caPem = next.cluster.certPem + old.cluster.certPem;
    await writeFileAtomic(join(files.pki, 'next-kubelet-client.json'), JSON.stringify(dead));
    await writeFileAtomic(nextKeysFile(files), JSON.stringify({ caPem }));
    const { config } = checkBoardConfig({ name: 'w1', role: 'worker' }, 'w1');
    if (config === undefined) throw new Error('the configuration of this test is wrong');
    await runJoin({ config, files, openClient: () => signingClient(old), log: silentLog }, AbortSignal.timeout(30_000));
    const paths = [join(files.pki, 'ca.crt'), ...Object.values(keyPair(files, 'kubelet-client'))];
    t.same(await Promise.all(paths.map(async (path) => readFile(path, 'utf8'))), [caPem, dead.certPem, dead.keyPem]);
  },
);

void t.test('an agent asks for no serving certificate before its client has dropped the dead identity', async (t) => {
  const [files, keys] = [boardFiles(t.testdir({})), await createControlKeys(Date.now())];
  const subject = { commonName: 'system:node:w1', organizations: ['system:nodes'] };
  const past = { nowMs: Date.now() - 3 * DAY_MS, lifetimeMs: DAY_MS };
  await writeFileAtomic(join(files.pki, 'ca.crt'), keys.cluster.certPem);
  await writeKeyPair(
    files,
    'kubelet-client',
    await issue({ authority: keys.cluster, subject, usages: ['client'], ...past }),
  );
  const [client, stop, asked] = [signingClient(keys), new AbortController(), [] as number[]];
  const sleepMs = async (): Promise<void> => {
    if (asked.push((await client.list(certificateSigningRequests)).items.length) === 2) stop.abort();
  };
  const clock = { nowMs: () => Date.now(), monotonicMs: () => 0, sleepMs };
  await runKubeletCertificates(
    { client, files, nodeName: 'w1', address: '10.0.0.1', clock, log: silentLog },
    stop.signal,
  );
  t.same(asked, [1, 2]);
});
