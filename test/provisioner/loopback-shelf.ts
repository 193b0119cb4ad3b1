import { randomInt } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NODE_DISK } from '../../src/api/local-volume.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../src/api/objects.ts';
import { createEventRecorder } from '../../src/client/event-recorder.ts';
import { createInformerSet } from '../../src/client/informer-set.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  secrets,
  storageClasses,
} from '../../src/client/resources.ts';
import type { ControllerContext } from '../../src/controller/controller.ts';
import { createLocalProvisioner } from '../../src/controller/volumes/local-provisioner.ts';
import { createVolumeBinder } from '../../src/controller/volumes/volume-binder.ts';
import { type Authority, createAuthority, issue, type Subject } from '../../src/pki/pki.ts';
import { systemClock as clock } from '../../src/process/clock.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { type Runnable, runTogether } from '../../src/process/run-together.ts';
import { askBoard, boardUrl, type ClientIdentity, readClientTls } from '../../src/provisioner/board-request.ts';
import type { Calls } from '../../src/provisioner/call-server.ts';
import { CopyGateway } from '../../src/provisioner/copy-gateway.ts';
import type { CopyTargetOptions } from '../../src/provisioner/copy-target.ts';
import { runProvisioner } from '../../src/provisioner/run-provisioner.ts';
import { hasFolder } from '../../src/provisioner/volume-folders.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { classOf } from '../fake/storage-objects.ts';

/** A board whose disk is a folder, and whose address is one of loopback. */
export interface LoopbackBoard {
  readonly address: string;
  readonly disk: string;
  readonly identity: ClientIdentity;
}

/**
 * The control board c1 and the workers w1 and w2 in this process: their provisioners, TLS, the volume controllers and restic are
 * real. The API is the one in memory, and nothing runs pods.
 */
export interface LoopbackShelf {
  readonly client: FakeApiClient;
  readonly folder: string;
  readonly boards: Readonly<Record<string, LoopbackBoard>>;
  /** The control board's way to the copies. */
  readonly keeper: CopyTargetOptions;
  setReady(board: string, isReady: boolean): Promise<void>;
  /** Waits until the claim is bound and its folder is whole. */
  volumeOf(namespace: string, name: string): Promise<PersistentVolume>;
  close(): Promise<void>;
}

interface ShelfOptions {
  /** Keys of the Secret bramble-copies. */
  readonly settings?: Readonly<Record<string, string>>;
  /** More calls of the control board. */
  readonly calls?: (keeper: CopyTargetOptions, gateway: CopyGateway) => Calls;
}

export const OWNERS_PASSWORD = 'of the owner';
const NAMES = ['c1', 'w1', 'w2'];
const PATIENCE_MS = 240_000;

/** Starts the shelf, and waits until each board serves. */
export async function startLoopbackShelf({ settings, calls }: ShelfOptions = {}): Promise<LoopbackShelf> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-shelf-'));
  const authority = await createAuthority('kubernetes', Date.now());
  const client = new FakeApiClient(() => new Date());
  const texts = Object.entries({ repository: 'boards', password: OWNERS_PASSWORD, ...settings });
  const data = Object.fromEntries(texts.map(([key, text]) => [key, btoa(text)]));
  client.seed(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'kube-system', name: 'bramble-copies' },
    data,
  });
  client.seed(storageClasses, classOf({ name: 'local' }, 'local.bramble', 'WaitForFirstConsumer'));
  const admin = await writeIdentity(folder, authority, { commonName: 'admin', organizations: ['system:masters'] });
  const keeper = { client, identity: admin, runDir: folder };
  const gateway = new CopyGateway(keeper);
  const control = { calls: { ...gateway.calls, ...calls?.(keeper, gateway) }, relay: gateway.relay.bind(gateway) };
  // All boards listen on one port, so each test takes a network of its own.
  const network = `127.${randomInt(1, 255)}.${randomInt(256)}`;
  const boards: Record<string, LoopbackBoard> = {};
  const parts = controllers(client);
  for (const [i, name] of NAMES.entries()) {
    const [address, runDir] = [`${network}.${i + 1}`, join(folder, name)];
    await mkdir(runDir);
    const own = await writeIdentity(
      runDir,
      authority,
      { commonName: `system:node:${name}`, organizations: ['system:nodes'] },
      address,
    );
    boards[name] = { address, disk: join(runDir, 'disk'), identity: own };
    const labels = {
      'kubernetes.io/hostname': name,
      ...(name === 'c1' ? { 'node-role.kubernetes.io/control-plane': '' } : {}),
    };
    const status = { addresses: [{ type: 'InternalIP', address }], conditions: [{ type: 'Ready', status: 'True' }] };
    client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status });
    const identity = { ...own, servingCertFile: own.certFile, servingKeyFile: own.keyFile };
    const runtime = {
      listContainers: async () => [],
      execSync: async () => Promise.reject(new Error('no containers')),
    };
    const options = { client, nodeName: name, volumesDir: join(runDir, 'disk'), address, clock, log };
    const copies = { identity, runDir, runtime };
    parts.push({
      run: async (signal) =>
        runProvisioner({ ...options, copies, control: name === 'c1' ? control : undefined }, signal),
    });
  }
  const stop = new AbortController();
  const tls = await readClientTls(
    await writeIdentity(folder, authority, { commonName: 'kube-apiserver-kubelet-client' }),
  );
  client.onRequest = async (method, path, body) => {
    const [, name = '', rest] = /^\/api\/v1\/nodes\/(\w+):10260\/proxy(.*)$/.exec(path) ?? [];
    const url = boardUrl(boards[name]?.address ?? `${network}.99`) + rest;
    return JSON.parse((await askBoard(url, { tls, method, body: JSON.stringify(body) }, stop.signal)).text) as unknown;
  };
  const running = runTogether(parts, stop.signal);
  for (const name of NAMES) {
    await until(async () => (await client.get(nodes, '', name)).metadata?.annotations?.[NODE_DISK]);
    await until(async () => client.request('POST', `/api/v1/nodes/${name}:10260/proxy/_calls/deleted`, {}));
  }
  return {
    client,
    folder,
    boards,
    keeper,
    setReady: async (name, isReady) => {
      const body = { status: { conditions: [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }] } };
      await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { subresource: 'status' });
    },
    volumeOf: async (namespace, name) =>
      until(async () => {
        const { spec, status } = await client.get(persistentVolumeClaims, namespace, name);
        const volume = await client.get(persistentVolumes, '', spec?.volumeName ?? '');
        return status?.phase === 'Bound' && (await hasFolder(volume)) ? volume : undefined;
      }),
    close: async () => {
      stop.abort();
      await running;
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** A claim of the class `local` as the scheduler leaves it once it has chosen the board. */
export function claimOn(
  board: string,
  metadata: NonNullable<PersistentVolumeClaim['metadata']>,
): PersistentVolumeClaim {
  const annotations = { ...metadata.annotations, 'volume.kubernetes.io/selected-node': board };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...metadata, annotations },
    spec: {
      accessModes: ['ReadWriteMany'],
      storageClassName: 'local',
      volumeMode: 'Filesystem',
      resources: { requests: { storage: '10Mi' } },
    },
  };
}

/** Looks until there is something. @throws Error after four minutes */
export async function until<T>(look: () => Promise<T | undefined>): Promise<T> {
  const endMs = performance.now() + PATIENCE_MS;
  for (;;) {
    const found = await look().catch(() => undefined);
    if (found !== undefined) return found;
    if (performance.now() > endMs) throw new Error(`waited in vain for ${String(look)}`);
    await sleep(40);
  }
}

function controllers(client: FakeApiClient): Runnable[] {
  const informers = createInformerSet(client, { clock, log });
  const recorder: ControllerContext['recorder'] = (component) => createEventRecorder({ client, component, clock, log });
  const context = { client, reader: client, informers, recorder, clock, log };
  const made = [createVolumeBinder(context), createLocalProvisioner(context)];
  return [informers, ...made];
}

async function writeIdentity(
  folder: string,
  authority: Authority,
  subject: Subject,
  address?: string,
): Promise<ClientIdentity> {
  const altNames = address === undefined ? [] : [address];
  const made = await issue({
    authority,
    subject,
    altNames,
    usages: ['client', 'server'],
    nowMs: Date.now(),
    lifetimeMs: 86_400_000,
  });
  const path = join(folder, subject.commonName);
  const identity = { certFile: `${path}.crt`, keyFile: `${path}.key`, caFile: `${path}.ca` };
  await writeFile(identity.certFile, made.certPem);
  await writeFile(identity.keyFile, made.keyPem);
  await writeFile(identity.caFile, authority.certPem);
  return identity;
}
