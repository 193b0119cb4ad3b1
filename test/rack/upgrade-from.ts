/**
 * Founds a rack with an old release and that release's own playbook, and gives it a household. Then it upgrades with today's playbook,
 * and goes back with the old one. No request may fail, no pod may be replaced or restarted,
 * and stored objects must read the same. The rack must be down, and stays up.
 *
 *   sudo node test/rack/upgrade-from.ts OLD.tar.gz NEW.tar.gz [CONTROL WORKERS]     (each made by `npm run release -- x64` at its commit)
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { ensureBaseTree } from '../../src/rack/base-tree.ts';
import { followProgram } from '../../src/rack/follow-program.ts';
import { waitForNodes, writeClients, writeKubeconfig } from '../../src/rack/kube-clients.ts';
import { DEFAULT_OPTIONS } from '../../src/rack/layout.ts';
import { playbookArguments, writeInventory } from '../../src/rack/provision.ts';
import { makeImages } from '../../src/rack/rack-images.ts';
import { rackPaths } from '../../src/rack/rack-paths.ts';
import { readState, writeState } from '../../src/rack/rack-state.ts';
import { waitForVoters } from '../../src/rack/rack-status.ts';
import { startBoards } from '../../src/rack/start-boards.ts';
import {
  addressesIn,
  NAMESPACE,
  objects,
  openControlBoards,
  placesIn,
  setUp,
  tearDown,
} from '../bad-days/household.ts';
import { type App, APPS, EVERY_MS, Visitors } from '../bad-days/visitors.ts';
import { openRack, until } from './harness.ts';
import { aliveSince } from './heartbeats.ts';

const [oldRelease, newRelease, control = DEFAULT_OPTIONS.control, workers = DEFAULT_OPTIONS.workers] =
  process.argv.slice(2);
assert(oldRelease !== undefined && newRelease !== undefined, 'name two releases: the old one, then the new one');
const { signal } = new AbortController();
const WAIT = { timeoutMs: 240_000, everyMs: 1000, signal };
const quiet = (): void => undefined;
const paths = rackPaths(join(import.meta.dirname, '../..'));
assert.equal(await readState(paths), undefined, 'a rack is there: npm run down');

const { dir: base } = await ensureBaseTree(paths, quiet, signal);
await Promise.all([makeImages(paths, base, signal), writeClients(paths, base)]);
const layout = await startBoards(
  paths,
  { ...DEFAULT_OPTIONS, control: Number(control), workers: Number(workers) },
  base,
  quiet,
  signal,
);
await writeInventory(paths, layout);

/** Runs the playbook of `checkout` with that release. */
async function install(checkout: string, release: string): Promise<void> {
  await copyFile(release, join(paths.root, 'release.tar.gz'));
  const flags = ['site.yml', '--extra-vars=bramble_release=/run/rack/release.tar.gz'];
  const show = (line: string): void => void (/^fatal|^PLAY |changed=|Parts run with/.test(line) && say(line));
  await followProgram(playbookArguments({ ...paths, checkout }, base, flags), show, signal);
}

const old = join(paths.root, 'old');
await mkdir(old, { recursive: true });
await exec(['tar', '-xzf', oldRelease, '-C', old, './ansible', './systemd'], { signal, timeoutMs: 120_000 });
await install(old, oldRelease);
await writeKubeconfig(paths, layout, DEFAULT_OPTIONS.apiPort, quiet, signal);
await waitForNodes(paths, layout, quiet, signal);
await waitForVoters(paths, layout, quiet, signal);
const state = await readState(paths);
assert(state !== undefined);
await writeState(paths, { ...state, isReady: true });

const rack = await openRack('boards', signal);
// Release 0.2.0 stores `false` and `0`, which later ones drop.
const container = { name: 'a', image: 'docker.io/library/busybox:1', command: ['sleep', '9999'], stdin: false };
const template = {
  metadata: { labels: { app: 'zeros' } },
  spec: { hostNetwork: false, terminationGracePeriodSeconds: 1, containers: [container] },
};
const spec = { minReadySeconds: 0, selector: { matchLabels: template.metadata.labels }, template };
await rack.kubectl(
  ['create', '-f', '-'],
  JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'zeros' }, spec }),
);
await rack.kubectl(['create', 'secret', 'generic', 'kept', '--from-literal=a=b']);
await openControlBoards(rack, true);
const isFirstRelease = !existsSync(join(old, 'systemd/bramble-ingress.service'));
const apps: readonly App[] = isFirstRelease ? ['site', 'inner', 'cache'] : APPS;
const visitors = new Visitors(
  await (isFirstRelease ? smallHousehold() : setUp(rack, signal).then(async () => addressesIn(rack, signal))),
);
const answering = async (): Promise<boolean> =>
  until('all answer', async () => visitors.unwell(apps).length === 0, WAIT);
const facts = '{.metadata.uid} {.metadata.generation} {.data} {.status.containerStatuses[*].containerID}';
const stored = async (): Promise<string> => {
  const get = ['get', 'deployments,replicasets,pods,secrets', '-o', `jsonpath={range .items[*]}${facts}{"\\n"}{end}`];
  return `${await rack.kubectl(get)}${await rack.kubectl([...get, '-n', NAMESPACE])}`;
};
await until('zeros runs', async () => rack.kubectl(['rollout', 'status', 'deployment/zeros', '--timeout=50s']), WAIT);
await answering();
const before = await stored();

const failed: string[] = [];
for (const [leg, checkout, release] of [
  ['there', paths.checkout, newRelease],
  ['back', old, oldRelease],
] as const) {
  visitors.reset();
  const startMs = performance.now();
  const away = (): string => apps.map((app) => `${app} ${visitors.away(app)}`).join(', ');
  let said = away();
  const watch = setInterval(() => {
    if (said !== away()) say(`seconds away so far: ${(said = away())}`);
  }, 1000);
  if (leg === 'back' && isFirstRelease) await rack.exec('c1', ['bramble', 'encryption', 'off']);
  await install(checkout, release);
  await aliveSince(rack, Date.now(), WAIT.timeoutMs, signal);
  await answering();
  clearInterval(watch);
  const requests = Math.round((performance.now() - startMs) / EVERY_MS);
  say(`${leg}: some ${requests} requests to each app; seconds away: ${away()}`);
  // Lookups need another board to stand in, and an agent that takes them back.
  const excused = leg === 'back' || layout.boards.length === 1 ? 'inner' : undefined;
  if (apps.some((app) => app !== excused && visitors.away(app) > 0)) failed.push(leg);
  assert.equal(await stored(), before);
  say('objects, pods and containers are the same');
}
visitors.stop();
await tearDown(rack);
assert.deepEqual(failed, [], 'requests failed');

/** Release 0.1.0 has no StatefulSets, Jobs, claims, LoadBalancers or Ingress: site and cache are Deployments behind node ports. */
async function smallHousehold(): Promise<ConstructorParameters<typeof Visitors>[0]> {
  const ports: Record<string, number> = { site: 30_080, cache: 30_081 };
  const items = (objects(placesIn(rack)) as { kind: string; metadata: { name: string }; spec?: object }[])
    .filter(({ kind, metadata }) => kind !== 'Ingress' && !['db', 'job'].includes(metadata.name))
    .map((one) => {
      const nodePort = {
        type: 'NodePort',
        ports: [{ port: 80, targetPort: 8080, nodePort: ports[one.metadata.name] }],
      };
      if (one.kind === 'Service') return { ...one, spec: { ...one.spec, ...nodePort } };
      return one.kind === 'StatefulSet' ? { ...one, kind: 'Deployment' } : one;
    });
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const [site = '', cache = ''] = Object.values(ports).map((port) => `${layout.boards[0]?.address}:${port}`);
  return { site, cache, db: cache, ingress: site };
}

function say(text: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)} ${text}`);
}
