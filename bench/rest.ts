import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createHttpApiClient } from '../src/client/http-api-client.ts';
import { loadKubeconfig } from '../src/client/kubeconfig.ts';
import { boardInit } from '../src/rack/board.ts';
import { boardPaths } from '../src/rack/rack-paths.ts';
import { openRack } from '../test/rack/harness.ts';
import { MAKERS } from './build.ts';
import { Card } from './card.ts';
import { cpuSeconds, descendantsOf } from './cpu-seconds.ts';
import { smallPod } from './one-node.ts';
import { electLeaders, OPERATORS } from './operators.ts';

/**
 * A day of a board that nobody asks: `sudo node bench/rest.ts [seconds=600] [seconds to settle=180]`, on a rack of five boards with
 * five small pods behind a Service; then the same with ten operators that elect leaders. A control board and a worker are moved
 * onto cards (card.ts) for it. Where BRAMBLE_TWIN_DIR names the folder of upstream's programs, they run beside it on a third
 * card, with less to do: one etcd, one Node, no proxy and no DNS. Processor time is that of all processes, containerd included.
 */
const [SECONDS = 600, SETTLE_SECONDS = 180] = process.argv.slice(2).map(Number);
const DAY_SECONDS = 86_400;

/** A machine that is measured. */
interface Subject {
  readonly title: string;
  readonly card: Card;
  /** The process from which all others descend. */
  readonly pid: number;
}

const stop = new AbortController();
const rack = await openRack('cluster', new AbortController().signal);
const client = createHttpApiClient({ config: await loadKubeconfig(rack.paths.kubeconfig), userAgent: 'bench' });
const undo: (() => Promise<unknown>)[] = [];

/** Moves a board's files to a card, which is mounted in their place; and back at the end. */
async function onCard(name: string, title: string): Promise<Subject> {
  const { dir } = boardPaths(rack.paths, name);
  const card = new Card();
  await rack.pull(name);
  execFileSync('cp', ['-a', `${dir}/.`, card.folder]);
  execFileSync('mount', ['--bind', card.folder, dir]);
  undo.push(async () => {
    await rack.pull(name);
    execFileSync('umount', ['--lazy', dir]);
    for (const old of readdirSync(dir)) rmSync(join(dir, old), { recursive: true });
    execFileSync('cp', ['-a', `${card.folder}/.`, dir]);
    card.remove();
    await rack.plug(name);
  });
  await rack.plug(name);
  return { title, card, pid: (await boardInit(rack.paths, name)) ?? 0 };
}

async function startUpstream(): Promise<Subject & { readonly child: ChildProcess }> {
  const card = new Card();
  const env = { ...process.env, TMPDIR: card.folder };
  const program = join(import.meta.dirname, 'rest-upstream.ts');
  const child = spawn(process.execPath, [program], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  undo.push(async () => {
    child.stdin.end();
    await ended;
    card.remove();
  });
  await Promise.race([once(child.stdout, 'data'), ended]);
  if (child.exitCode !== null) throw new Error("upstream's programs have not started");
  return { title: 'upstream', card, pid: child.pid ?? 0, child };
}

async function startPods(): Promise<void> {
  const items = rack.layout.boards.map(({ name }) => smallPod(`rest-${name}`, name));
  const spec = { selector: { app: 'bench' }, ports: [{ port: 80 }] };
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'rest' }, spec };
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...items, service] });
  undo.push(async () => rack.kubectl(['delete', '--wait=false', '-f', '-'], list));
  await rack.kubectl(['apply', '-f', '-'], list);
  await rack.kubectl(['wait', '--for=condition=Ready', 'pod', '-l', 'app=bench', '--timeout=55s']);
}

/** Processor seconds by program; those of this bench are left out. */
function cpuOf(root: number): Map<string, number> {
  const sums = new Map<string, number>();
  for (const pid of [root, ...descendantsOf(root)].filter((one) => existsSync(`/proc/${one}`))) {
    const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
    const [, name = 'others'] =
      /(?:main\.js\0|^(?:[^\0]*\/)?)(store|server|agent|etcd|kube[\w-]+|containerd)\0/.exec(line) ?? [];
    if (!line.includes('rest-upstream')) sums.set(name, (sums.get(name) ?? 0) + cpuSeconds(pid));
  }
  return sums;
}

async function measure(title: string, subjects: readonly Subject[]): Promise<void> {
  const read = ({ card, pid }: Subject) => ({ ...card.counts(), cpu: cpuOf(pid) });
  const starts = subjects.map((subject) => ({ subject, before: read(subject) }));
  await sleep(SECONDS * 1000);
  const rows = starts.map(({ subject, before }) => {
    const { bytes, flushes, cpu } = read(subject);
    const parts = [...cpu].map(([name, sum]) => [name, (100 * (sum - (before.cpu.get(name) ?? 0))) / SECONDS] as const);
    const figures = {
      'MB a day': ((bytes - before.bytes) * DAY_SECONDS) / SECONDS / 1e6,
      'flushes a second': (flushes - before.flushes) / SECONDS,
      '% of a core': parts.reduce((sum, [, percent]) => sum + percent, 0),
    };
    return { title: subject.title, figures: Object.entries(figures), parts };
  });
  console.log(title);
  const peer = new Map(rows.find((row) => row.title === 'upstream')?.figures);
  for (const [i, row] of rows.entries()) {
    const texts = row.figures.map(([unit, value]) => {
      const ratio = i === 0 && peer.size > 0 ? ` (${((peer.get(unit) ?? NaN) / value).toFixed(1)} ×)` : '';
      return `${Number(value.toPrecision(3))} ${unit}${ratio}`;
    });
    const parts = row.parts.map(([name, percent]) => `${name} ${percent.toFixed(2)}`);
    console.log(`  ${row.title.padEnd(14)} ${texts.join(', ')}: ${parts.join(', ')}`);
  }
}

try {
  const [control, worker, upstream] = await Promise.all([
    onCard('c1', 'control board'),
    onCard('w1', 'worker'),
    MAKERS.includes('upstream') ? startUpstream() : undefined,
  ]);
  const subjects = [control, worker, ...(upstream === undefined ? [] : [upstream])];
  await rack.kubectl(['wait', '--for=condition=Ready', 'node', '--all', '--timeout=55s']);
  await startPods();
  await sleep(SETTLE_SECONDS * 1000);
  execFileSync('sync');
  await measure('at rest', subjects);
  const electing = electLeaders(client, stop.signal);
  undo.push(async () => {
    stop.abort();
    await electing;
  });
  upstream?.child.stdin?.write('\n');
  await sleep(10_000);
  await measure(`with ${OPERATORS} operators`, subjects);
} finally {
  for (const step of undo.toReversed()) await step().catch((error: unknown) => console.error(error));
  client.close();
}
