import { watch } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import type { Pod } from '../api/objects.ts';
import { decodeText } from '../api/decode-text.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { podFullName } from './pod-identity.ts';
import { staticPod } from './static-pod.ts';

interface StaticPodsOptions {
  /** `/etc/kubernetes/manifests` */
  readonly folder: string;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Log;
  /** Gets all static pods each time that they may have changed. */
  readonly onPods: (pods: readonly Pod[]) => void;
}

/** Read at least this often, should the kernel's word of a change be missed (upstream fileCheckFrequency). */
const CHECK_MS = 20_000;
/** More files than this are not read. */
const FILES_MAX = 110;
/** What tells a manifest from the copy that somebody made of it: `edge.yaml.bak`. */
const MANIFEST = /\.(ya?ml|json)$/i;

/** Reads the folder of static pods now and at each change, until aborted. */
export async function runStaticPods(options: StaticPodsOptions, signal: AbortSignal): Promise<void> {
  const { folder, clock, log, onPods } = options;
  let last = '';
  let lastProblems = '';
  while (!signal.aborted) {
    const change = new AbortController();
    // Before the files are read: what is written meanwhile is a change, too.
    const watcher = openWatcher(folder, () => change.abort());
    const { pods: found, problems } = await readStaticPods(options);
    // Once, not at every look: a broken file must not fill the card.
    if (problems.join() !== lastProblems)
      for (const problem of problems) log.warn('a static pod is left out', { problem });
    lastProblems = problems.join();
    const text = JSON.stringify(found);
    if (text !== last) onPods(found);
    last = text;
    await pause(clock, CHECK_MS, AbortSignal.any([signal, change.signal]));
    watcher?.close();
  }
}

interface Found {
  readonly pods: readonly Pod[];
  /** Why files are passed over. */
  readonly problems: readonly string[];
}

/** The pods of all files that hold one. Where two files hold the same pod, the one that looks most like a manifest counts. */
async function readStaticPods({ folder, nodeName }: StaticPodsOptions): Promise<Found> {
  const names = await readdir(folder).catch(() => []);
  const pods = new Map<string, { readonly pod: Pod; readonly file: string }>();
  const problems: string[] = [];
  for (const file of names
    .filter((one) => !one.startsWith('.'))
    .toSorted(mostLikelyFirst)
    .slice(0, FILES_MAX)) {
    const path = join(folder, file);
    try {
      const pod = staticPod(decodeText(await readFile(path)), path, nodeName);
      const other = pods.get(podFullName(pod));
      if (other === undefined) pods.set(podFullName(pod), { pod, file });
      else problems.push(`"${path}" holds the same pod as ${other.file}, which runs`);
    } catch (error) {
      problems.push(`"${path}" cannot be read: ${errorText(error)}`);
    }
  }
  return { pods: Array.from(pods.values(), ({ pod }) => pod), problems };
}

/** Manifests before other files, then short names before long ones, which copies have. */
function mostLikelyFirst(a: string, b: string): number {
  const rank = Number(MANIFEST.test(b)) - Number(MANIFEST.test(a));
  return rank || a.length - b.length || (a < b ? -1 : 1);
}

/** Undefined while there is no such folder: it may come. */
function openWatcher(folder: string, onChange: () => void): ReturnType<typeof watch> | undefined {
  try {
    const watcher = watch(folder, onChange);
    watcher.on('error', onChange);
    return watcher;
  } catch {
    return undefined;
  }
}
