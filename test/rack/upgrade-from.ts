/**
 * Founds a rack with an old release and that release's own playbook, gives it a household, and upgrades it with today's playbook.
 * No pod may be replaced or restarted, and stored objects must read the same. The rack must be down, and stays up.
 *
 *   sudo node test/rack/upgrade-from.ts OLD.tar.gz NEW.tar.gz      (each made by `npm run release -- x64` at its commit)
 */
import assert from 'node:assert/strict';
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
import { DAYS } from '../bad-days/days.ts';
import { tearDown } from '../bad-days/household.ts';
import { lineOf, openStage, playDay } from '../bad-days/play.ts';
import { openRack } from './harness.ts';

const [oldRelease, newRelease] = process.argv.slice(2);
assert(oldRelease !== undefined && newRelease !== undefined, 'name two releases: the old one, then the new one');
const { signal } = new AbortController();
const quiet = (): void => undefined;
const paths = rackPaths(join(import.meta.dirname, '../..'));
assert.equal(await readState(paths), undefined, 'a rack is there: npm run down');

const { dir: base } = await ensureBaseTree(paths, quiet, signal);
await Promise.all([makeImages(paths, base, signal), writeClients(paths, base)]);
const layout = await startBoards(paths, DEFAULT_OPTIONS, base, quiet, signal);
await writeInventory(paths, layout);

/** Runs the playbook of `checkout` with that release. */
async function install(checkout: string, release: string): Promise<void> {
  await copyFile(release, join(paths.root, 'release.tar.gz'));
  const flags = ['site.yml', '--extra-vars=bramble_release=/run/rack/release.tar.gz'];
  const show = (line: string): void => void (/^fatal|changed=/.test(line) && console.log(line));
  await followProgram(playbookArguments({ ...paths, checkout }, base, flags), show, signal);
}

const old = join(paths.root, 'old');
await mkdir(old, { recursive: true });
await exec(['tar', '-xzf', oldRelease, '-C', old, './ansible'], { signal, timeoutMs: 120_000 });
await install(old, oldRelease);
await writeKubeconfig(paths, layout, DEFAULT_OPTIONS.apiPort, quiet, signal);
await waitForNodes(paths, layout, quiet, signal);
await waitForVoters(paths, layout, quiet, signal);
const state = await readState(paths);
assert(state !== undefined);
await writeState(paths, { ...state, isReady: true });

const rack = await openRack('cluster', signal);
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
const stage = await openStage(rack, true, signal);
await rack.kubectl(['rollout', 'status', 'deployment/zeros', '--timeout=50s']);
const facts = '{.metadata.uid} {.metadata.generation} {.data} {.status.containerStatuses[*].containerID}';
const stored = async (): Promise<string> =>
  rack.kubectl(['get', 'deployments,replicasets,pods,secrets', '-o', `jsonpath={range .items[*]}${facts}{"\\n"}{end}`]);
const before = await stored();

const calm = DAYS.find(({ name }) => name === 'hung-runtime');
assert(calm !== undefined);
const day = { ...calm, name: 'upgrade', play: async () => install(paths.checkout, newRelease) };
const outcome = await playDay(stage, day, signal);
stage.visitors.stop();
console.log(lineOf(day, outcome));
assert.deepEqual(outcome.faults, []);
assert.equal(await stored(), before);
console.log('objects, pods and containers are the same');
await tearDown(rack);
