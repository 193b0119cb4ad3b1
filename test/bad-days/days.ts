import type { Rack } from '../rack/harness.ts';
import { isSpread, householdPods, NAMESPACE, type Places, type Workload } from './household.ts';
import { holdToAFifth } from './slow-boards.ts';
import { type App, APPS, type Visitors } from './visitors.ts';

export interface Stage extends Places {
  readonly rack: Rack;
  readonly visitors: Visitors;
  readonly all: readonly string[];
  readonly control: readonly string[];
  /** Waits for a time that the day is about; a short run cuts it to `short`. */
  readonly last: (seconds: number, short?: number) => Promise<void>;
  /** Waits until the apps answer. */
  readonly answering: (apps?: readonly App[]) => Promise<void>;
  readonly until: (what: string, check: () => Promise<boolean>, seconds: number) => Promise<void>;
  readonly isShort: boolean;
}

export interface Day {
  readonly name: string;
  readonly story: string;
  /** Whether the rack has the boards for it. */
  readonly fits: (stage: Stage) => boolean;
  /** Most seconds away. An app that is not named is expected to be away for as long as its board. */
  readonly bounds: Partial<Record<App, number>>;
  /** Workloads whose pods must be the same afterwards, and those whose containers must not even have restarted. */
  readonly kept: readonly Workload[];
  readonly untouched: readonly Workload[];
  /** Whether the API's address and the leads must stay where they are. */
  readonly keepsLeases?: boolean;
  /** Does the harm, and undoes it. Plugs and cables are put back by the caller. */
  readonly play: (stage: Stage) => Promise<void>;
}

const EVERYBODY: readonly Workload[] = ['site', 'db', 'cache', 'job'];
const each = (seconds: number): Day['bounds'] => Object.fromEntries(APPS.map((app) => [app, seconds]));
const always = (): boolean => true;
const hasTwoPlaces = ({ first, second }: Stage): boolean => first !== second;
/** The control boards that are one too many to lose, if the others and the workers are still most of the shelf. */
const majority = ({ control }: Stage): readonly string[] => control.slice(-Math.floor(control.length / 2) - 1);
const outlivesMajority = (stage: Stage): boolean =>
  !stage.control.includes(stage.first) && stage.control.length > 1 && 2 * majority(stage).length < stage.all.length;
/** The first board is lost, with the database and the Job. */
const WITHOUT_FIRST = { site: 2, ingress: 3, inner: 3, cache: 2 } as const;

async function spreadAgain(stage: Stage): Promise<void> {
  if (stage.isShort) return;
  await stage.until('the site is spread again', async () => isSpread(await householdPods(stage.rack), stage), 300);
}

async function powerCut({ rack, all, visitors }: Stage, returning: readonly string[]): Promise<void> {
  await rack.pull(...all);
  visitors.reset();
  await rack.plug(...returning);
}

export const DAYS: readonly Day[] = [
  {
    name: 'cable',
    story: "a worker's cable is out for 12 s",
    fits: hasTwoPlaces,
    bounds: { ...WITHOUT_FIRST, db: 20 },
    kept: [],
    untouched: ['db', 'cache', 'job'],
    play: async (stage) => {
      await stage.rack.setCable(stage.first, 'down');
      await stage.last(12);
      await stage.rack.setCable(stage.first, 'up');
      await spreadAgain(stage);
    },
  },
  {
    name: 'plug',
    story: "a worker's plug is out for 30 s",
    fits: hasTwoPlaces,
    bounds: WITHOUT_FIRST,
    kept: ['db'],
    untouched: ['cache'],
    play: async ({ rack, first, last }) => {
      await rack.pull(first);
      await last(30, 15);
    },
  },
  {
    name: 'dead-board',
    story: "the cache's board dies for good",
    fits: (stage) => hasTwoPlaces(stage) && stage.control.length > 1,
    bounds: { site: 2, ingress: 3, db: 2, cache: 90 },
    kept: [],
    untouched: ['db', 'job'],
    play: async ({ rack, second, last, answering }) => {
      await rack.pull(second);
      await last(10);
      await answering();
    },
  },
  {
    name: 'no-majority',
    story: 'most control boards are off for 200 s',
    fits: outlivesMajority,
    bounds: each(3),
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => {
      await stage.rack.pull(...majority(stage));
      await stage.last(200, 70);
    },
  },
  {
    name: 'dark-control',
    story: 'power returns, but most control boards stay dark',
    fits: outlivesMajority,
    bounds: each(40),
    kept: ['site', 'db', 'cache'],
    untouched: [],
    play: async (stage) => {
      await powerCut(
        stage,
        stage.all.filter((board) => !majority(stage).includes(board)),
      );
      await stage.answering(['site', 'inner', 'db', 'cache']);
      // Longer than a fence, and than the bound of the Ingress.
      await stage.last(70, 0);
    },
  },
  {
    name: 'power',
    story: 'power returns for all',
    fits: always,
    bounds: each(20),
    kept: ['site', 'db', 'cache'],
    untouched: [],
    play: async (stage) => powerCut(stage, stage.all),
  },
  {
    name: 'starved',
    story: 'each board has a fifth of a core, and three pods that want it all, for 3 minutes',
    fits: always,
    bounds: {},
    kept: [],
    untouched: EVERYBODY,
    keepsLeases: true,
    play: async ({ rack, all, last }) => {
      const hogs = all.flatMap((board) => [1, 2, 3].map(() => ({ board, script: 'while :; do :; done' })));
      const release = holdToAFifth(all);
      await withPods(rack, hogs, async () => last(180, 60)).finally(release);
    },
  },
  {
    name: 'switch',
    story: 'the switch restarts, which takes 30 s',
    fits: always,
    bounds: each(36),
    kept: [],
    untouched: EVERYBODY,
    play: async ({ rack, all, last }) => {
      for (const board of all) await rack.setCable(board, 'down');
      await last(30, 15);
    },
  },
  {
    name: 'one-way',
    story: 'a worker sends but hears nothing for 30 s',
    fits: hasTwoPlaces,
    bounds: WITHOUT_FIRST,
    kept: [],
    untouched: ['db', 'cache', 'job'],
    play: async ({ rack, first, last }) => {
      const deaf =
        'table netdev bad-days { chain in { type filter hook ingress device host0 priority 0; policy drop; }; }';
      await rack.exec(first, ['nft', '-f', '-'], deaf);
      try {
        await last(30, 15);
      } finally {
        await rack.exec(first, ['nft', 'delete', 'table', 'netdev', 'bad-days']);
      }
    },
  },
  {
    name: 'restarts',
    story: 'each part of each board is restarted in turn',
    fits: always,
    bounds: each(5),
    kept: [],
    untouched: EVERYBODY,
    play: async ({ rack, all, control, last }) => {
      for (const board of all)
        for (const unit of [
          'containerd',
          'bramble-agent',
          ...(control.includes(board) ? ['bramble-store', 'bramble-server'] : []),
        ]) {
          await rack.exec(board, ['systemctl', 'restart', unit]);
          await last(6, 2);
        }
    },
  },
  {
    name: 'reboot',
    story: 'a worker is rebooted',
    fits: hasTwoPlaces,
    bounds: { site: 5, ingress: 5, inner: 5, cache: 2, db: 60 },
    kept: ['db'],
    untouched: ['cache'],
    play: async ({ rack, first, last, until }) => {
      const started = async (): Promise<string> =>
        rack.exec(first, ['systemctl', 'show', '-P', 'InvocationID', 'containerd']);
      const before = await started();
      await rack.tryExec(first, ['systemctl', 'reboot']);
      await last(5);
      await until(`${first} has booted`, async () => ![before, '\n'].includes(await started()), 180);
    },
  },
  {
    name: 'hung-runtime',
    story: "a worker's containerd hangs for 25 s",
    fits: always,
    bounds: each(0),
    kept: [],
    untouched: EVERYBODY,
    play: async ({ rack, first, last }) => {
      const send = async (name: string): Promise<string> =>
        rack.exec(first, ['systemctl', 'kill', '--kill-whom=main', '-s', name, 'containerd']);
      await send('STOP');
      try {
        await last(25, 15);
      } finally {
        await send('CONT');
      }
    },
  },
  {
    name: 'memory',
    story: 'a pod eats all memory of a worker',
    fits: always,
    bounds: each(3),
    kept: [],
    untouched: EVERYBODY,
    play: async ({ rack, first, last }) =>
      withPods(rack, [{ board: first, script: 'exec tail /dev/zero' }], async () => last(30, 15)),
  },
  {
    name: 'loose-cable',
    story: "a worker's cable comes and goes for 10 minutes",
    fits: hasTwoPlaces,
    bounds: { site: 10, ingress: 30, inner: 40, cache: 40 },
    kept: [],
    untouched: ['db', 'cache', 'job'],
    play: async ({ rack, first, last, isShort }) => {
      for (let round = 0; round < (isShort ? 3 : 20); round += 1) {
        await rack.setCable(first, 'down');
        await last(8);
        await rack.setCable(first, 'up');
        await last(22, 12);
      }
    },
  },
];

/** Runs scripts as pods on their boards for the time of `work`. */
async function withPods(rack: Rack, wanted: readonly { board: string; script: string }[], work: () => Promise<void>) {
  const namespace = `${NAMESPACE}-guests`;
  const pods = wanted.map(({ board, script }, i) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: `guest-${i}` },
    spec: {
      nodeName: board,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      serviceAccountName: 'guest',
      containers: [
        {
          name: 'guest',
          image: 'docker.io/library/busybox:1',
          imagePullPolicy: 'Never',
          command: ['sh', '-c', script],
        },
      ],
    },
  }));
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'guest' } };
  const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, account, ...pods];
  try {
    await rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await work();
  } finally {
    await rack.tryKubectl(['delete', 'namespace', namespace, '--ignore-not-found']);
  }
}
