import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeObject } from '../src/api/objects.ts';
import { isReason } from '../src/api/status.ts';
import type { Resource } from '../src/client/api-client.ts';
import { createHttpApiClient } from '../src/client/http-api-client.ts';
import { loadKubeconfig } from '../src/client/kubeconfig.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../src/client/resources.ts';
import { withDrivers } from '../test/csi/drivers.ts';
import { Home } from '../test/homelab/home.ts';
import { installProgram } from '../test/homelab/install-images.ts';
import { openRack, type Rack } from '../test/rack/harness.ts';

/**
 * From a claim to a pod that runs with it, and what that writes to cards, on the same rack beside local-path-provisioner
 * and beside `folders`, a CSI driver with upstream's sidecars (test/csi):
 * `sudo npm run up`, then `sudo node bench/claims.ts [claims]`. The first peer is what `npm run homelab -- local-path-provisioner`
 * builds. Bytes are those of processes that were there before: its helper pods' own are left out.
 */
const COUNT = Number(process.argv[2] ?? 10);
const CHECKOUT = join(import.meta.dirname, '..');
const PROGRAMS = join(CHECKOUT, 'node_modules/.cache/homelab');
const PEER = 'local-path-provisioner';
const PATIENCE_MS = 120_000;
const NAMESPACE = 'default';

if (!existsSync(join(PROGRAMS, 'bin', PEER))) {
  process.stdout.write(`${PEER} is not there: npm run homelab -- ${PEER}\n`);
  process.exit(0);
}
const { signal } = new AbortController();
const rack = await openRack('boards', signal);
const client = createHttpApiClient({ config: await loadKubeconfig(rack.paths.kubeconfig), userAgent: 'bench' });

/** By board and process: bytes that it has sent to disks. */
async function written(rack: Rack): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for (const { name } of rack.layout.boards) {
    const lines = await rack.exec(name, ['sh', '-c', 'grep -s ^write_bytes /proc/[0-9]*/io']);
    for (const [, pid = '', bytes] of lines.matchAll(/proc\/(\d+)\/io:write_bytes: (\d+)/g))
      found.set(`${name}/${pid}`, Number(bytes));
  }
  return found;
}

/** Waits until `check` is true. */
async function until(what: string, check: () => Promise<boolean>): Promise<void> {
  const startMs = performance.now();
  while (!(await check().catch(() => false))) {
    if (performance.now() - startMs > PATIENCE_MS) throw new Error(`still not: ${what}`);
    await sleep(10);
  }
}

/** One claim and its pod, from the first request until the pod runs. */
async function claimOnce(storageClassName: string, name: string): Promise<number> {
  const metadata = { namespace: NAMESPACE, name };
  const startMs = performance.now();
  await make(persistentVolumeClaims, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata,
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '16Mi' } } },
  });
  await make(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: {
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: 'main',
          image: 'docker.io/library/busybox:1',
          imagePullPolicy: 'Never',
          command: ['sleep', '3600'],
          volumeMounts: [{ name: 'data', mountPath: '/data' }],
        },
      ],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
    },
  });
  await until(`${name} runs`, async () => (await client.get(pods, NAMESPACE, name)).status?.phase === 'Running');
  return performance.now() - startMs;
}

/** Makes the object, once, though an answer may be lost on a busy machine. */
async function make<T extends KubeObject>(resource: Resource<T>, object: T): Promise<void> {
  const isMade = async (): Promise<boolean> =>
    client.create(resource, object).then(
      () => true,
      (error: unknown) => isReason(error, 'AlreadyExists'),
    );
  await until(`${object.metadata?.name} is made`, isMade);
}

async function remove<T extends KubeObject>(resource: Resource<T>, name: string): Promise<void> {
  const isGone = async (): Promise<boolean> =>
    client.delete(resource, { namespace: NAMESPACE, name }).then(
      () => false,
      (error: unknown) => isReason(error, 'NotFound'),
    );
  await until(`${name} is gone`, isGone);
}

interface Result {
  readonly times: number[];
  bytes: number;
}

await installProgram(rack, PROGRAMS, PEER);
const whole = readFileSync(join(CHECKOUT, 'test/homelab/apps', `${PEER}.yaml`), 'utf8');
// Without the app that has a claim there.
const manifest = whole
  .split('\n---\n')
  .filter((one) => !/^kind: (Pod|PersistentVolumeClaim)$/m.test(one))
  .join('\n---\n');
await rack.kubectl(['apply', '-f', '-'], manifest);
const deployment = ['deployment/local-path-provisioner', '-n', 'local-path-storage'];
await rack.kubectl(['rollout', 'status', ...deployment, '--timeout=50s']);
const results = new Map<string, Result>(
  ['local', 'local-path', 'folders'].map((name) => [name, { times: [], bytes: 0 }]),
);
async function takeTurns(): Promise<void> {
  for (let turn = 0; turn <= COUNT; turn += 1) {
    for (const [name, result] of results) {
      const claim = `bench-${name}-${turn}`;
      const before = await written(rack);
      const tookMs = await claimOnce(name, claim);
      const after = await written(rack);
      await remove(pods, claim);
      await remove(persistentVolumeClaims, claim);
      await until('the volume is gone', async () =>
        (await client.list(persistentVolumes)).items.every(({ spec }) => spec?.claimRef?.name !== claim),
      );
      if (turn === 0) continue; // programs are read from the disk
      result.times.push(tookMs);
      for (const [process, bytes] of after) result.bytes += bytes - (before.get(process) ?? bytes);
    }
  }
}
try {
  await withDrivers(new Home(rack, signal), takeTurns);
} finally {
  await rack.kubectl(['delete', '--wait=false', '--ignore-not-found', '-f', '-'], manifest);
  client.close();
}
const figures = [...results].map(([name, { times, bytes }]) => ({
  name,
  ms: times.toSorted((a, b) => a - b)[times.length >> 1] ?? NaN,
  kib: bytes / COUNT / 1024,
}));
for (const one of figures) {
  const told = (unit: 'ms' | 'kib'): string =>
    `${Math.round(one[unit])} (${(one[unit] / (figures[0]?.[unit] ?? NaN)).toFixed(1)} × ours)`;
  console.log(`${one.name.padEnd(12)} claim → running pod, median ms: ${told('ms')}; KiB written: ${told('kib')}`);
}
