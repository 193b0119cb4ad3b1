/** The rack, an app with a claim on it, and the owner's command line: what the scenes of ../life.ts share. */
import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONTROL_ROLE } from '../../../src/bootstrap/control-label.ts';
import { loadKubeconfig } from '../../../src/client/kubeconfig.ts';
import { execAny, type ExecResult } from '../../../src/host/exec.ts';
import { MAINTENANCE_PORT } from '../../../src/shelf/lifecycle/board-link.ts';
import { linkTo } from '../../../src/shelf/lifecycle/open-boards.ts';
import { openRack, until } from '../harness.ts';

export type Scenes = Readonly<Record<string, () => Promise<void>>>;

export const { signal } = new AbortController();
export const WAIT = { timeoutMs: 240_000, everyMs: 1_000, signal };
export const IN_LIFE = ['--namespace', 'life'];
export const BRAMBLE = [process.execPath, join(import.meta.dirname, '../../../src/main.ts')];
export const RELEASE = join(import.meta.dirname, `../../../dist/bramble-${process.arch}.tar.gz`);
export const rack = await openRack('boards', signal);
export const ALL = rack.layout.boards.map(({ name }) => name);
export const WORKERS = ALL.filter((name) => name.startsWith('w'));
export const folder = await mkdtemp(join(tmpdir(), 'bramble-life-'));

export async function tryBramble(...argv: string[]): Promise<ExecResult> {
  return execAny([...BRAMBLE, ...argv], { signal, timeoutMs: 900_000, env: { KUBECONFIG: rack.paths.kubeconfig } });
}

export async function bramble(...argv: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryBramble(...argv);
  say(`$ bramble ${argv.join(' ')}\n${stdout}${stderr}`);
  assert.equal(code, 0);
  return stdout;
}

async function inApp(script: string): Promise<string> {
  return until(
    'the app runs',
    async () => rack.kubectl(['exec', 'deployment/app', ...IN_LIFE, '--', 'sh', '-c', script]),
    WAIT,
  );
}

/** @returns the sum of all that the claim holds now */
export async function writeData(): Promise<string> {
  await inApp('head -c 300000 /dev/urandom >/d/$(cat /proc/sys/kernel/random/uuid)');
  return readData();
}

export async function readData(): Promise<string> {
  return inApp('ls /d/* >/dev/null && sha256sum /d/* | sha256sum');
}

export async function homeOfData(): Promise<string> {
  const [claim] = JSON.parse((await tryBramble('claim', 'list', '--json', ...IN_LIFE)).stdout) as {
    boards: string[];
  }[];
  return claim?.boards[0] ?? '';
}

export async function stop(boards: readonly string[]): Promise<void> {
  await Promise.all(boards.map(async (board) => rack.exec(board, ['systemctl', 'stop', 'bramble-*.service'])));
}

/** Erases what Bramble keeps on the boards, and starts them cold. Each keeps its settings and its token, as a new card has them. */
export async function newCards(
  boards: readonly string[],
  whileOff?: () => Promise<void>,
  beforePlug?: () => Promise<void>,
): Promise<void> {
  await stop(boards);
  const erase = 'rm -rf /srv/bramble; find /var/lib/bramble -mindepth 1 -maxdepth 1 -exec rm -rf {} +';
  await Promise.all(boards.map(async (board) => rack.exec(board, ['sh', '-c', erase])));
  await whileOff?.();
  await Promise.all(boards.map(async (board) => rack.exec(board, ['sync', '-f', '/var/lib/bramble'])));
  await rack.pull(...boards);
  await beforePlug?.();
  await rack.plug(...boards);
}

export async function readyNodes(isAny = false): Promise<readonly string[]> {
  const rows = (await rack.kubectl(['get', 'nodes', '--no-headers'])).split('\n').map((line) => line.split(/\s+/));
  return rows.filter(([, state]) => isAny || state === 'Ready').map(([name = '']) => name);
}

export async function untilReady(boards: readonly string[]): Promise<void> {
  await until('all are Ready', async () => (await readyNodes()).join() === boards.join(), WAIT);
}

export async function untilMembers(): Promise<void> {
  await untilReady(ALL);
  await until(
    'three members vote',
    async () => (await tryBramble('status')).stdout.match(/ (leader|follower) /g)?.length === 3,
    WAIT,
  );
}

/** Waits until these boards call themselves healthy, with no change on trial. */
export async function untilHealthy(boards: readonly string[]): Promise<void> {
  const identity = await (await loadKubeconfig(rack.paths.kubeconfig)).load();
  for (const { name, address: host } of rack.layout.boards.filter((one) => boards.includes(one.name))) {
    const link = linkTo({ name, isControl: false, host, port: MAINTENANCE_PORT }, identity);
    const check = async (): Promise<boolean> => {
      const { problems, trial } = await link.state();
      assert.deepEqual([problems, trial], [[], undefined]);
      return true;
    };
    await until(`${name} is healthy`, check, WAIT);
  }
}

export function say(text: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

const metadata = { namespace: 'life', name: 'app', labels: { app: 'app' } };
const container = {
  name: 'a',
  image: 'docker.io/library/busybox:1',
  imagePullPolicy: 'Never',
  command: ['httpd', '-f', '-p', '8080', '-h', '/etc'],
};
const nodeAffinity = {
  requiredDuringSchedulingIgnoredDuringExecution: {
    nodeSelectorTerms: [{ matchExpressions: [{ key: CONTROL_ROLE, operator: 'DoesNotExist' }] }],
  },
};
const pod = {
  terminationGracePeriodSeconds: 1,
  ...(WORKERS.length > 0
    ? { affinity: { nodeAffinity } }
    : { tolerations: [{ key: CONTROL_ROLE, operator: 'Exists' }] }),
  containers: [{ ...container, volumeMounts: [{ name: 'd', mountPath: '/d' }] }],
  volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }],
};
const size = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } };
const items = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'life' } },
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { namespace: 'life', name: 'data' }, spec: size },
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: {
      selector: { matchLabels: metadata.labels },
      template: { metadata: { labels: metadata.labels }, spec: pod },
    },
  },
];

export async function startApp(): Promise<void> {
  await untilReady(ALL);
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await inApp('true');
}
