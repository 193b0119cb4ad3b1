/** Boards have no clock: after two years in a box they start with the date of their last day, and learn the true one while they run. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Lease } from '../../../src/api/objects.ts';
import { exec } from '../../../src/host/exec.ts';
import { boardPaths } from '../../../src/rack/rack-paths.ts';
import { setClock, withFakeClocks } from '../../bad-days/clock-days.ts';
import { until } from '../harness.ts';
import { ALL, rack, say, untilHealthy, WAIT } from './stage.ts';

const TWO_YEARS_SECONDS = 730 * 86_400;

/** The rack stays in the future, where this machine's kubeconfig is dead. */
export async function box(): Promise<void> {
  await withFakeClocks({ rack }, ALL);
  // As on a flashed worker.
  await rack.exec('w2', ['sh', '-c', 'sed -i /^token:/d /etc/bramble/config.yaml; sync']);
  await rack.pull(...ALL);
  await rack.plug(...ALL);
  await untilHealthy(ALL);
  for (const board of ['w1', 'c2', 'c1', 'w2', 'c3'])
    await rack.exec(board, ['sh', '-ec', setClock(TWO_YEARS_SECONDS)]);
  say('all clocks are two years on');
  const allRenew = async (sinceMs: number): Promise<boolean> => {
    const { items } = JSON.parse(await ask('/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases')) as {
      items: Lease[];
    };
    return (
      items.filter(({ spec }) => Date.parse(spec?.renewTime ?? '') > sinceMs + TWO_YEARS_SECONDS * 1000).length ===
      ALL.length
    );
  };
  const jumpMs = Date.now();
  await until('all boards renew their Leases', async () => allRenew(jumpMs), WAIT);
  // Connections from before the jump are not checked again, so each certificate must be seen new.
  for (const board of ALL)
    await until(`${board} has no dead certificate`, async () => (await deadCertificates(board)) === '', WAIT);
  const renewedMs = Date.now();
  await until('all boards go on', async () => allRenew(renewedMs), WAIT);
  const pods = JSON.parse(await ask('/api/v1/namespaces/life/pods')) as { items: { metadata: { name: string } }[] };
  assert.equal(pods.items.length, 1);
  await until(
    "the app's board serves its log",
    async () => ask(`/api/v1/namespaces/life/pods/${pods.items[0]?.metadata.name}/log`),
    WAIT,
  );
}

async function deadCertificates(board: string): Promise<string> {
  const script = `for one in "$0"/*.crt; do openssl x509 -in "$one" -noout -checkend ${TWO_YEARS_SECONDS} >/dev/null || echo "$one"; done`;
  return (await exec(['sh', '-c', script, pkiOf(board)])).stdout;
}

/** With c1's own certificate. This machine would take the server's for one of the future. */
async function ask(path: string): Promise<string> {
  const own = ['--cert', join(pkiOf('c1'), 'admin.crt'), '--key', join(pkiOf('c1'), 'admin.key')];
  const url = `https://${rack.layout.apiAddress}:6443${path}`;
  return (await exec(['curl', '-sSfk', '--noproxy', '*', '--max-time', '10', ...own, url])).stdout;
}

function pkiOf(board: string): string {
  return join(boardPaths(rack.paths, board).persistent, 'bramble/pki');
}
