/**
 * Boards leave, are replaced and are lost, each by the command that an owner types, and a claim's bytes are compared. Minutes each.
 * A "new card" is a board of the rack whose data is erased. The bucket is the tests' stand-in for S3.
 *
 *   node test/rack/life.ts [remove] [replace] [recover] [total-loss]
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execAny, type ExecResult } from '../../src/host/exec.ts';
import { keysOfCard, openClusterKeys } from '../../src/shelf/card/cluster-keys.ts';
import { restoreKeys } from '../../src/shelf/lifecycle/restore-keys.ts';
import { startS3Bucket } from '../fake/s3-server.ts';
import { openRack, until } from './harness.ts';

const { signal } = new AbortController();
const WAIT = { timeoutMs: 240_000, everyMs: 1_000, signal };
const ALL = ['c1', 'c2', 'c3', 'w1', 'w2'];
const IN_LIFE = ['--namespace', 'life'];
const rack = await openRack('boards', signal);
const folder = await mkdtemp(join(tmpdir(), 'bramble-life-'));

const SCENES: Readonly<Record<string, () => Promise<void>>> = {
  async remove() {
    const [board, sum] = [await homeOfData(), await writeData()];
    assert.match((await tryBramble('board', 'remove', board)).stderr, /nothing was changed/);
    await bramble('board', 'remove', board, '--yes');
    assert.notEqual(await homeOfData(), board);
    assert.equal(await readData(), sum);
    assert.equal(await statusOfOldCertificate(board), '401');
    assert.match(await bramble('board', 'remove', board, '--yes'), /removed before/);
    await newCards([board]);
    await untilReady(ALL);
  },
  async replace() {
    const [board, sum] = [await homeOfData(), await writeData()];
    for (const name of [board, 'c3']) {
      const replacing = bramble('board', 'replace', name, '--yes');
      await Promise.race([
        replacing,
        until('its Node goes', async () => !(await readyNodes(true)).includes(name), WAIT),
      ]);
      await newCards([name]);
      await replacing;
    }
    assert.equal(await homeOfData(), board);
    assert.equal(await readData(), sum);
    await untilMembers();
  },
  async recover() {
    const address = rack.layout.boards.find(({ name }) => name === 'c1')?.address ?? '';
    const recover = ['board', 'recover', 'c1', '--address', address, '--yes'];
    assert.match(await bramble(...recover), /nothing was to be done/);
    const sum = await writeData();
    await stop(['c2', 'c3']);
    await bramble(...recover);
    await rack.kubectl(['create', 'configmap', 'after-recovery', ...IN_LIFE]);
    assert.equal(await readData(), sum);
    await newCards(['c2', 'c3']);
    await untilMembers();
  },
  async 'total-loss'() {
    const bucket = await startS3Bucket('KEY', rack.layout.hostAddress);
    try {
      await sendCopiesTo({ repository: bucket.url, AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'of the key' });
      await loseAll();
    } finally {
      bucket.close();
      await sendCopiesTo({ repository: 'boards' });
    }
  },
};

async function loseAll(): Promise<void> {
  const sum = await writeData();
  await rack.kubectl(['create', 'secret', 'generic', 'kept', '--from-literal=a=1', ...IN_LIFE]);
  await bramble('claim', 'copy', 'data', '--wait', ...IN_LIFE);
  const [file, passwordFile] = [join(folder, 'cluster.recovery'), join(folder, 'password')];
  await bramble('backup', 'save', file);
  const password = (await tryBramble('backup', 'password')).stdout.trim();
  await writeFile(passwordFile, password);
  await bramble('backup', 'check', file, '--password-file', passwordFile);
  const kinds = 'namespaces,deployments,pvc,pv,secrets,serviceaccounts,services,clusterroles';
  const each = 'jsonpath={range .items[*]}{.metadata.uid} {.spec} {.data}{"\\n"}{end}';
  const objects = async (): Promise<string[]> => (await rack.kubectl(['get', kinds, '-A', '-o', each])).split('\n');
  const before = await objects();
  // As `bramble flash --restore` makes the founder's card, and setup-board.sh empties it.
  await restoreKeys(file, { password, folder: join(folder, 'keys') });
  const card = await keysOfCard(await openClusterKeys(join(folder, 'keys'), Date.now()), {
    role: 'control',
    isFounder: true,
  });
  await newCards(ALL, async () => {
    for (const [path, text] of Object.entries(card).filter(([name]) => name.startsWith('founder/')))
      await rack.exec(
        'c1',
        ['install', '-D', '-m', '600', '/dev/stdin', path.replace('founder', '/var/lib/bramble')],
        text,
      );
  });
  assert.equal(await readData(), sum);
  const after = new Set(await objects());
  assert.deepEqual(
    before.filter((line) => !after.has(line)).map((line) => line.slice(0, 36)),
    [],
  );
  say(`${before.length - 1} objects and the claim's bytes are the same`);
  await untilMembers();
}

async function tryBramble(...argv: string[]): Promise<ExecResult> {
  const main = join(import.meta.dirname, '../../src/main.ts');
  return execAny([process.execPath, main, ...argv], { ...WAIT, env: { KUBECONFIG: rack.paths.kubeconfig } });
}

async function bramble(...argv: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryBramble(...argv);
  say(`$ bramble ${argv.join(' ')}\n${stdout}${stderr}`);
  assert.equal(code, 0);
  return stdout;
}

async function sendCopiesTo(stringData: object): Promise<void> {
  await rack.kubectl(['patch', 'secret', 'bramble-copies', '-n', 'kube-system', '-p', JSON.stringify({ stringData })]);
}

async function inApp(script: string): Promise<string> {
  return until(
    'the app runs',
    async () => rack.kubectl(['exec', 'deployment/app', ...IN_LIFE, '--', 'sh', '-c', script]),
    WAIT,
  );
}

/** @returns the sum of all that the claim holds now */
async function writeData(): Promise<string> {
  await inApp('head -c 300000 /dev/urandom >/d/$(cat /proc/sys/kernel/random/uuid)');
  return readData();
}

async function readData(): Promise<string> {
  return inApp('ls /d/* >/dev/null && sha256sum /d/* | sha256sum');
}

async function homeOfData(): Promise<string> {
  const [claim] = JSON.parse((await tryBramble('claim', 'list', '--json', ...IN_LIFE)).stdout) as {
    boards: string[];
  }[];
  return claim?.boards[0] ?? '';
}

async function statusOfOldCertificate(board: string): Promise<string> {
  const server = await rack.kubectl(['config', 'view', '-o', 'jsonpath={.clusters[0].cluster.server}']);
  for (const name of ['crt', 'key'])
    await writeFile(join(folder, name), await rack.exec(board, ['cat', `/var/lib/bramble/pki/kubelet-client.${name}`]));
  const curl = [
    'curl',
    '-sk',
    '--noproxy',
    '*',
    '-o',
    '/dev/null',
    '-w',
    '%{http_code}',
    '--cert',
    join(folder, 'crt'),
  ];
  return (await execAny([...curl, '--key', join(folder, 'key'), `${server}/api/v1/services`])).stdout;
}

async function stop(boards: readonly string[]): Promise<void> {
  await Promise.all(
    boards.map(async (board) => rack.exec(board, ['systemctl', 'stop', 'bramble-join', 'bramble-agent'])),
  );
}

/** Erases what Bramble keeps on the boards, and starts them cold. Each keeps its settings and its token, as a new card has them. */
async function newCards(boards: readonly string[], whileOff?: () => Promise<void>): Promise<void> {
  await stop(boards);
  const erase = 'rm -rf /srv/bramble; find /var/lib/bramble -mindepth 1 -maxdepth 1 -exec rm -rf {} +';
  await Promise.all(boards.map(async (board) => rack.exec(board, ['sh', '-c', erase])));
  await whileOff?.();
  await Promise.all(boards.map(async (board) => rack.exec(board, ['sync', '-f', '/var/lib/bramble'])));
  await rack.pull(...boards);
  await rack.plug(...boards);
}

async function readyNodes(isAny = false): Promise<readonly string[]> {
  const rows = (await rack.kubectl(['get', 'nodes', '--no-headers'])).split('\n').map((line) => line.split(/\s+/));
  return rows.filter(([, state]) => isAny || state === 'Ready').map(([name = '']) => name);
}

async function untilReady(boards: readonly string[]): Promise<void> {
  await until('all are Ready', async () => (await readyNodes()).join() === boards.join(), WAIT);
}

async function untilMembers(): Promise<void> {
  await untilReady(ALL);
  await until(
    'three members vote',
    async () => (await tryBramble('status')).stdout.match(/ (leader|follower) /g)?.length === 3,
    WAIT,
  );
}

function say(text: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

const metadata = { namespace: 'life', name: 'app', labels: { app: 'app' } };
const container = {
  name: 'a',
  image: 'docker.io/library/busybox:1',
  imagePullPolicy: 'Never',
  command: ['sleep', '99999'],
};
const pod = {
  terminationGracePeriodSeconds: 1,
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [
          { matchExpressions: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'DoesNotExist' }] },
        ],
      },
    },
  },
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
try {
  await untilReady(ALL);
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await inApp('true');
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SCENES)) {
    const scene = SCENES[name];
    assert.ok(scene, `the scenes are ${Object.keys(SCENES).join(', ')}`);
    await scene();
    say(`${name}: ok`);
  }
} finally {
  await rack.tryKubectl(['delete', 'namespace', 'life', '--wait=false']);
  await rm(folder, { recursive: true });
}
