import { type Command, InvalidArgumentError } from 'commander';
import type { RestFigures } from '../shelf/bench/bench-rest.ts';
import { type BenchReport, benchShelf } from '../shelf/bench/bench-shelf.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { table } from './table.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface Flags extends ClusterFlags {
  readonly rest: number;
  readonly requests: number;
  readonly pods: number;
  readonly json?: true;
}

/** Adds `bramble bench`. */
export function registerBenchCommand(program: Command): void {
  withClusterFlags(program.command('bench'))
    .description('measure this shelf: its boards at rest, the API, the start of pods; prints no names or addresses')
    .option('--rest <seconds>', 'how long the boards are watched at rest', wholeNumber(1, 86_400), 300)
    .option('--requests <count>', 'requests of each kind', wholeNumber(1, 5000), 300)
    .option('--pods <count>', 'empty pods that are started at once; 0 starts none', wholeNumber(0, 200), 20)
    .option('--json', 'print it for programs')
    .action(async ({ rest: restSeconds, requests, pods, json, ...flags }: Flags) => {
      const stop = new AbortController();
      process.once('SIGINT', () => stop.abort(new Error('interrupted')));
      const report = await withCluster(flags, 'bench', async (client, config) => {
        const shelf = { client, boards: await openBoards(client, config), progress: createProgress(process.stderr) };
        return benchShelf(shelf, { restSeconds, requests, pods }, stop.signal);
      });
      print(json ? JSON.stringify(report, null, 2) : benchText(report));
    });
}

function wholeNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new InvalidArgumentError(`It must be a whole number from ${least} to ${most}.`);
  };
}

/** The report as text that can be pasted into an issue. */
export function benchText({ sizes, runningPods, boards, requests, podSeconds }: BenchReport): string {
  const machines = boards.map(({ role, model, memoryMb, kernel, release }, i) => [
    `${i + 1}`,
    role,
    model,
    figure(memoryMb),
    kernel,
    release,
  ]);
  const asked = requests.map(({ what, medianMs, perSecond, cpuSecondsPerThousand }) => [
    what,
    ...[medianMs, perSecond, cpuSecondsPerThousand].map(figure),
  ]);
  const started =
    podSeconds &&
    `Created to Ready: one pod ${figure(podSeconds.one)} s, ${sizes.pods} at once ${figure(podSeconds.all)} s.`;
  return [
    table(['BOARD', 'ROLE', 'MODEL', 'MB', 'KERNEL', 'BRAMBLE'], machines),
    `At rest for ${sizes.restSeconds} s, with ${runningPods} pods running. Percent of a core, and MB:`,
    table(['BOARD', 'STORE', 'SERVER', 'AGENT', 'CONTAINERD', 'MB WRITTEN A DAY'], boards.map(restRow)),
    table(['REQUEST', 'MEDIAN MS', 'A SECOND', 'PROCESSOR S PER 1,000'], asked),
    ...(started === undefined ? [] : [started]),
  ].join('\n\n');
}

function restRow({ parts, writtenMbPerDay }: RestFigures, index: number): string[] {
  const cells = ['store', 'server', 'agent', 'containerd'].map((name) => {
    const part = parts[name];
    return part === undefined ? '-' : `${part.percent.toFixed(1)} %, ${figure(part.mb)}`;
  });
  return [`${index + 1}`, ...cells, writtenMbPerDay === undefined ? '-' : figure(writtenMbPerDay)];
}

function figure(value: number): string {
  return value >= 100 ? value.toFixed(0) : `${Number(value.toPrecision(2))}`;
}
