import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Node, Secret, SubjectAccessReview } from '../../../src/api/objects.ts';
import { STANDBY_BOARDS } from '../../../src/api/standby-images.ts';
import { NeighbourLink } from '../../../src/autonomy/neighbour-link.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { CriImages } from '../../../src/host/cri/cri-images.ts';
import { ImagePuller } from '../../../src/kubelet/image/image-puller.ts';
import { mendingLostBlobs } from '../../../src/kubelet/image/lost-blobs.ts';
import { throughBoards } from '../../../src/kubelet/image/pull-route.ts';
import { blobFolder, blobsOf, dropLayers } from '../../../src/kubelet/image/sharing/content-store.ts';
import { createAuthority } from '../../../src/pki/pki.ts';
import { systemClock as clock } from '../../../src/process/clock.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { debianArchitecture } from '../../../src/rack/base-tree.ts';
import type { BoardLink } from '../../../src/wire/board-link.ts';
import { nodeIdentity } from '../../autonomy/node-identity.ts';
import { startBoardContainerd } from '../../contract/board-containerd.ts';
import { whyNoContainerd } from '../../contract/cri-containerd.ts';
import { CountingRegistry } from '../../fake/counting-registry.ts';
import { freePort } from '../../fake/free-port.ts';
import { until } from '../../store/store-cluster.ts';
import { containerOf, podOf } from '../runtime-state.ts';

const why = whyNoContainerd();
/** The last board is off. */
const BOARDS = ['w1', 'w2', 'w3', 'w4'];
const addressOf = (board: string): string => `127.0.0.${board[1]}`;
const { signal } = new AbortController();
t.setTimeout(240_000);

void t.test(
  'boards fetch layers from each other',
  { ...(why === undefined ? {} : { skip: why }), timeout: 240_000 },
  async (t) => {
    const [root, port, trusted] = [
      await mkdtemp(join(tmpdir(), 'bramble-share-')),
      await freePort(),
      await createAuthority('cluster', Date.now()),
    ];
    const registry = await new CountingRegistry().listen();
    const stop = new AbortController();
    const ends: (() => Promise<unknown>)[] = [];
    t.teardown(async () => {
      stop.abort();
      registry.close();
      for (const end of ends) await end();
      await rm(root, { recursive: true, force: true });
    });
    /** The API's side: `system:node:BOARD namespace/name` for each Secret that a board may read. */
    const readable = new Set<string>();
    const create = async (_: unknown, { spec }: SubjectAccessReview) => ({
      status: {
        allowed: readable.has(`${spec.user} ${spec.resourceAttributes?.namespace}/${spec.resourceAttributes?.name}`),
      },
    });

    const start = async (name: string) => {
      const folder = join(root, name);
      const containerd = await startBoardContainerd({ root: join(folder, 'root'), folder });
      const address = addressOf(name);
      const real = new NeighbourLink({
        address,
        port,
        files: await nodeIdentity(folder, { name, address, trusted }),
        clock,
        log,
      });
      const serving = real.serve(() => null, stop.signal);
      ends.push(containerd.kill, async () => serving);
      const link: BoardLink = {
        boards: () => BOARDS.filter((board) => board !== name),
        // Without the caller's short deadline: a busy machine must not make a board count as silent.
        get: async (board, path) => real.get({ name: board, address: addressOf(board) }, path, signal),
        handle: (handler) => void (real.handler = handler),
      };
      const images = new CriImages(containerd.channel);
      const annotations: Record<string, string> = {};
      const hostsFolders = {
        own: join(folder, 'run/bramble-registries'),
        owners: join(folder, 'etc/containerd/certs.d'),
      };
      // As the playbook writes it for `registryMirrors`.
      await mkdir(join(hostsFolders.owners, registry.host), { recursive: true });
      const hosts = `server = "http://${registry.host}"\n[host."http://${registry.host}"]\n  capabilities = ["pull", "resolve"]\n`;
      await writeFile(join(hostsFolders.owners, registry.host, 'hosts.toml'), hosts);
      const api = {
        client: { create } as unknown as ApiClient,
        node: (): Node => ({ apiVersion: 'v1', kind: 'Node', metadata: { annotations } }),
      };
      const shared = throughBoards({
        ...api,
        link,
        images,
        nodeName: name,
        file: join(folder, 'shared.json'),
        hostsFolders,
        clock,
        log,
      });
      const route = mendingLostBlobs(shared, images, containerd.socket);
      const pull = async (image: string, secrets: readonly Secret[] = []): Promise<unknown> =>
        new ImagePuller({ images, clock, route, events: { emit: () => undefined } })
          .ensure(podOf({}), containerOf('main', { image, imagePullPolicy: 'Always' }), secrets, undefined, signal)
          .then(() => 'pulled', String);
      const pullAhead = async (reference: string): Promise<unknown> =>
        route(
          { name: reference, secrets: [], purpose: 'ahead' },
          async () => images.pull(reference, undefined, undefined, signal),
          signal,
        ).then(() => 'pulled', String);
      const layersOf = async (reference: string) =>
        (await blobsOf(await blobFolder(images, signal), reference)).filter(({ isLayer }) => isLayer);
      return { ...containerd, link, images, annotations, hostsFolders, pull, pullAhead, layersOf };
    };
    const [w1, w2, w3] = await Promise.all([start('w1'), start('w2'), start('w3')]);
    for (const { link } of [w1, w2, w3])
      for (const board of BOARDS.slice(0, 3))
        await until(
          `${board} answers`,
          async () => (await link.get(board, '/', signal)).resume().statusCode === 404,
          60_000,
        );

    const layer = () => [{ name: 'data', kind: 'file', content: randomBytes(300_000) }] as const;
    const base = layer();
    const push = (name: string, own = layer()) => {
      registry.fetches.clear();
      return registry.push({ name, architecture: debianArchitecture(process.arch), layer: own, above: layer() });
    };
    const counts = (): number[] => [...registry.fetches.values()];
    const ONCE_EACH = [1, 1, 1, 1];

    const site = push('home/site:1', base);
    t.same(await Promise.all([w1, w2, w3].map(async (board) => board.pull(site.name))), ['pulled', 'pulled', 'pulled']);
    t.same(counts(), ONCE_EACH, 'three boards at once fetch manifest, configuration and each layer once');
    await t.rejects(readdir(w2.hostsFolders.own), { code: 'ENOENT' }, 'the mirror ends with the pull');

    const other = push('other:1');
    await w1.pull(other.name);
    registry.fetches.clear();
    registry.refusal = 503;
    t.equal(await w2.pullAhead(other.reference), 'pulled', 'a pull ahead needs no registry');
    t.match(
      await w3.pull(push('limited:1').name),
      /503 Service Unavailable/,
      "a failure is told in the registry's words",
    );
    registry.refusal = undefined;

    const damaged = push('damaged:1');
    await w1.pull(damaged.name);
    for (const { path, bytes } of await w1.layersOf(damaged.reference)) await writeFile(path, randomBytes(bytes));
    t.equal(await w2.pull(damaged.name), 'pulled', 'a damaged copy is passed over');

    const lost = await blobsOf(await blobFolder(w3.images, signal), site.reference);
    for (const { path } of lost) await rm(path);
    t.same([lost.length, await w3.pull(site.name)], [4, 'pulled'], 'blobs that a power cut has lost are fetched again');

    const own = push('private:1');
    registry.passwords.set('private', 'ada:word');
    const data = {
      '.dockerconfigjson': btoa(JSON.stringify({ auths: { [registry.host]: { auth: btoa('ada:word') } } })),
    };
    const secret: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'ns', name: 'key' },
      type: 'kubernetes.io/dockerconfigjson',
      data,
    };
    readable.add('system:node:w2 ns/key');
    t.equal(await w1.pull(own.name, [secret]), 'pulled');
    t.match(
      await w2.pull(own.reference),
      /ErrImagePull|no basic auth|401/,
      'a pod without the secret is refused, even on an entitled board',
    );
    t.equal(await w2.pull(own.name, [secret]), 'pulled');
    t.same(counts(), ONCE_EACH, 'a board that may read the pull secret gets the layers');
    const digest = (await w1.layersOf(own.reference))[0]?.digest;
    const status = async (from: typeof w1, board: string, wanted = digest) =>
      (await from.link.get(board, `/images/blobs/${wanted}`, signal)).resume().statusCode;
    t.same(
      [await status(w2, 'w1'), await status(w3, 'w1'), await status(w3, 'w2')],
      [200, 404, 404],
      'any other gets none',
    );
    t.equal(await status(w2, 'w1', '../../../shared.json'), 404);
    t.not(await w3.pullAhead(own.reference), 'pulled');
    w1.annotations[STANDBY_BOARDS] = JSON.stringify({ [own.reference]: ['w3'] });
    t.equal(await w3.pullAhead(own.reference), 'pulled', 'a standby board gets the image, and never the secret');
    t.same([await status(w1, 'w3'), await status(w2, 'w3')], [404, 200], 'and passes it on to entitled boards alone');

    t.ok((await dropLayers(w1.images, w1.socket, signal)) > 8 * 300_000);
    await until('the layers are gone', async () => (await w1.layersOf(site.reference)).length === 0, 60_000);
    t.ok(await w1.images.status(site.name, signal), 'a full card keeps the images and drops their packed layers');
  },
);
