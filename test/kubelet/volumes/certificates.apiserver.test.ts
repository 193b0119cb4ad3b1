import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import t from 'tap';
import type { Pod, PodCertificateRequest, VolumeProjection } from '../../../src/api/objects.ts';
import { rfc3339 } from '../../../src/api/time.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { clusterTrustBundles, podCertificateRequests, pods } from '../../../src/client/resources.ts';
import { exec } from '../../../src/host/exec.ts';
import { createPodVolumes } from '../../../src/kubelet/volumes/pod-volumes.ts';
import { createKeyRequest, readKeyRequest } from '../../../src/pki/key-request.ts';
import { createAuthority } from '../../../src/pki/pki.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { clientAs, startRealCluster, until } from '../../controller/real-cluster.ts';
import { openVolumeWorld } from './volume-world.ts';

const LONG = { timeout: 180_000 };
t.setTimeout(LONG.timeout);
const ROOT = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };
const SIGNER = 'home.example/pods';
const { signal } = new AbortController();

void t.test('trust bundles and certificates, from the API to a pod', { ...LONG, ...ROOT }, async (t) => {
  const { api, admin, apply, kubectl, authority } = await startRealCluster(t);
  const board = clientAs(api, await api.issueClient('system:node:w1', ['system:nodes']));
  const stranger = clientAs(api, await api.issueClient('stranger'));
  const world = await openVolumeWorld();
  const warnings: string[] = [];
  const made: Pod[] = [];
  let aheadMs = 0;
  const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs };
  const volumes = createPodVolumes({
    ...world.host,
    clock,
    client: board,
    warn: (_pod, reason) => warnings.push(reason),
  });
  t.teardown(async () => {
    for (const { metadata } of made) await volumes.teardownPod(metadata?.uid ?? '', signal);
    for (const client of [board, stranger]) client.close();
    await world.close();
  });
  const home = await createAuthority('home', Date.now());
  const file = (name: string): string => join(api.folder, name);
  await writeFile(file('home.pem'), home.certPem + home.keyPem);
  const rules = [
    {
      apiGroups: ['certificates.k8s.io'],
      resources: ['clustertrustbundles', 'podcertificaterequests/status'],
      verbs: ['*'],
    },
  ];
  await apply({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: 'writer' }, rules });
  await kubectl('create', 'clusterrolebinding', 'writer', '--clusterrole=writer', '--user=stranger');

  const podWith = async (name: string, ...sources: VolumeProjection[]): Promise<Pod> =>
    admin.create(pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'default', name },
      spec: {
        nodeName: 'w1',
        automountServiceAccountToken: false,
        securityContext: { runAsUser: 1000 },
        containers: [{ name: 'main', image: 'i' }],
        volumes: [{ name: 'tls', projected: { sources } }],
      },
    });
  const mount = async (pod: Pod): Promise<string> => {
    made.push(pod);
    return (await volumes.setupPod(pod, signal)).get('tls')?.hostPath ?? '';
  };
  const pending = async (): Promise<PodCertificateRequest | undefined> =>
    (await admin.list(podCertificateRequests)).items.find(({ status }) => status?.conditions === undefined);
  const next = async (): Promise<PodCertificateRequest> => {
    for (;;) {
      const request = await pending();
      if (request !== undefined) return request;
      await setTimeout(50);
    }
  };
  const condition = (type: string) => ({
    type,
    status: 'True',
    reason: type,
    message: 'so',
    lastTransitionTime: rfc3339(Date.now()),
  });

  /** OpenSSL checks the request's signature and issues the certificate. */
  async function sign(
    client: ApiClient,
    request: PodCertificateRequest,
    keyRequest = request.spec.stubPKCS10Request,
  ): Promise<void> {
    await writeFile(file('request.der'), Buffer.from(keyRequest, 'base64'));
    const argv = [
      '-req',
      '-inform',
      'der',
      '-in',
      file('request.der'),
      '-CA',
      file('home.pem'),
      '-days',
      '1',
      '-subj',
      '/CN=pod',
    ];
    const certificateChain = (await exec(['openssl', 'x509', ...argv])).stdout;
    const { validFromDate: from, validToDate: to } = new X509Certificate(certificateChain);
    const times = { notBefore: rfc3339(+from), notAfter: rfc3339(+to), beginRefreshAt: rfc3339(+from + 3_600_000) };
    const status = { conditions: [condition('Issued')], certificateChain, ...times };
    await client.update(podCertificateRequests, { ...request, status }, { subresource: 'status' });
  }

  await t.test('a bundle holds authorities, and a signer attests its own', async (t) => {
    const bundle = (name: string, spec: { signerName?: string; trustBundle: string }) => ({
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'ClusterTrustBundle',
      metadata: { name },
      spec,
    });
    const create = async (name: string, trustBundle: string): Promise<unknown> =>
      admin.create(clusterTrustBundles, bundle(name, { trustBundle }));
    await t.rejects(create('a', 'text'), /at least one trust anchor/);
    await t.rejects(create('a', home.keyPem), /entry 0 has bad block type: PRIVATE KEY/);
    await t.rejects(create('a', api.admin.certPem), /entry 0 does not have the CA bit set/);
    await t.rejects(create('a', home.certPem + home.certPem), /duplicate trust anchor/);
    await t.rejects(create('home.example:pods:a', home.certPem), /must not have ":" in its name/);
    const signed = bundle('home.example:pods:a', { signerName: SIGNER, trustBundle: home.certPem });
    await t.rejects(stranger.create(clusterTrustBundles, signed), /not permitted to attest/);
    await admin.create(clusterTrustBundles, signed);
    await admin.create(clusterTrustBundles, { ...signed, metadata: { name: 'home.example:pods:b' } });
    await until(async () => (await admin.list(clusterTrustBundles)).items.length === 3);

    const path = await mount(
      await podWith(
        'roots',
        { clusterTrustBundle: { path: 'home', signerName: SIGNER, labelSelector: {} } },
        { clusterTrustBundle: { path: 'api', signerName: 'kubernetes.io/kube-apiserver-serving', labelSelector: {} } },
        { clusterTrustBundle: { path: 'none', signerName: SIGNER, optional: true } },
      ),
    );
    const texts = await Promise.all(['home', 'api', 'none'].map(async (name) => readFile(join(path, name), 'utf8')));
    t.same(texts, [home.certPem, authority.certPem, '']);
    await t.rejects(
      mount(await podWith('lost', { clusterTrustBundle: { path: 'a', name: 'lost' } })),
      /"lost" not found/,
    );
  });

  await t.test('a pod gets its certificate, and a new one in time', async (t) => {
    const podCertificate = { signerName: SIGNER, keyType: 'ECDSAP256', credentialBundlePath: 'both', keyPath: 'key' };
    const pod = await podWith('web', { podCertificate });
    const mounting = mount(pod).catch(() => undefined); // on a slow machine its wait ends first
    const request = await next();
    await t.rejects(sign(stranger, request), /not permitted to "sign"/);
    const other = (await createKeyRequest('ED25519')).request.toString('base64');
    await t.rejects(sign(admin, request, other), /not issued to the requested public key/);
    await sign(admin, request);
    await mounting;
    const path = await mount(pod);
    const read = async (): Promise<string> => readFile(join(path, 'both'), 'utf8');
    const first = await read();
    t.ok(new X509Certificate(first).checkPrivateKey(createPrivateKey(await readFile(join(path, 'key')))));
    t.match(await stat(join(path, 'key')), { uid: 1000, mode: 0o100600 });

    const forge = async (change: object): Promise<unknown> =>
      board.create(podCertificateRequests, {
        ...request,
        metadata: { namespace: 'default', name: 'forged' },
        spec: { ...request.spec, ...change },
      });
    await t.rejects(forge({ signerName: 'home.example/other' }), /does not mount a podCertificate/);
    await t.rejects(forge({ podUID: 'other' }), /names pod UID "other"/);
    await t.rejects(forge({ nodeName: 'w2' }), /not the requesting node/);
    await t.rejects(board.list(podCertificateRequests), /nodeName field selector/);

    aheadMs = 3_700_000;
    await mount(pod);
    const renewal = await next();
    await admin.update(
      podCertificateRequests,
      { ...renewal, status: { conditions: [condition('Denied')] } },
      { subresource: 'status' },
    );
    await mount(pod);
    t.same([await read(), warnings, await pending()], [first, ['CertificateOverdueForRefresh'], undefined]);
    await kubectl('delete', 'podcertificaterequests', '--all');
    await mount(pod);
    await mount(pod);
    await sign(admin, await next());
    await mount(pod);
    t.not(await read(), first);
  });

  await t.test('a request with a spoiled signature is refused', async (t) => {
    const { request } = await createKeyRequest('ECDSAP384');
    t.equal(readKeyRequest(request)?.isSigned(), true);
    request.writeUInt8(request.readUInt8(request.length - 1) ^ 1, request.length - 1);
    t.equal(readKeyRequest(request)?.isSigned(), false);
    t.equal(readKeyRequest(request.subarray(0, 40)), undefined);
  });
});
