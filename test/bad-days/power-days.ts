import { always, type Day, each, EVERYBODY, hasTwoPlaces, type Stage, WITHOUT_FIRST } from './day.ts';

/** The control boards that are one too many to lose, if the others and the workers are still most of the shelf. */
const majority = ({ control }: Stage): readonly string[] => control.slice(-Math.floor(control.length / 2) - 1);
const outlivesMajority = (stage: Stage): boolean =>
  !stage.control.includes(stage.first) && stage.control.length > 1 && 2 * majority(stage).length < stage.all.length;

async function powerCut({ rack, all, visitors }: Stage, returning: readonly string[]): Promise<void> {
  await rack.pull(...all);
  visitors.reset();
  await rack.plug(...returning);
}

export const POWER_DAYS: readonly Day[] = [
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
    name: 'leader',
    story: "the plug of the store's leader is out for 30 s",
    fits: ({ control, first }) => control.length > 1 && !control.includes(first),
    bounds: each(3),
    kept: [],
    untouched: EVERYBODY,
    play: async ({ rack, last }) => {
      await rack.pull(await rack.leader());
      await last(30, 10);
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
    name: 'no-control',
    story: 'all control boards are off for 100 s',
    fits: ({ control, first }) => !control.includes(first),
    // Control boards serve the Ingress, and workers that are no majority stop the cache.
    bounds: { site: 3, db: 3 },
    kept: [],
    untouched: ['site', 'db', 'job'],
    play: async ({ rack, control, last }) => {
      await rack.pull(...control);
      await last(100, 20);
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
    name: 'flicker',
    story: 'power fails three times, twice while the boards boot',
    fits: always,
    bounds: each(20),
    kept: ['site', 'db', 'cache'],
    untouched: [],
    play: async (stage) => {
      for (const seconds of [2, 5, 0]) {
        await powerCut(stage, stage.all);
        await stage.last(seconds);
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
];
