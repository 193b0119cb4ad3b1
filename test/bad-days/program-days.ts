import { always, type Day, during, each, EVERYBODY, type Stage } from './day.ts';
import { withPods } from './guests.ts';
import { holdToAFifth } from './slow-boards.ts';

async function hang(stage: Stage, board: string, unit: string): Promise<void> {
  const send = (name: string): string => `systemctl kill --kill-whom=main -s ${name} ${unit}`;
  await during(stage, [board], [send('STOP'), send('CONT')], async () => stage.last(25, 15));
}

export const PROGRAM_DAYS: readonly Day[] = [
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
    name: 'crashes',
    story: 'all parts of all boards are killed at one moment',
    fits: always,
    bounds: each(10),
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => {
      const kill =
        "systemctl kill --kill-whom=main -s KILL containerd 'bramble-agent*' 'bramble-server*' 'bramble-store*'";
      await during(stage, stage.all, [kill, ''], async () => stage.last(15));
    },
  },
  {
    name: 'hung-agent',
    story: "a worker's agent hangs for 25 s",
    fits: always,
    // The agent answers its pods' lookups.
    bounds: { site: 3, ingress: 3, db: 3, cache: 3 },
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => hang(stage, stage.first, 'bramble-agent'),
  },
  {
    name: 'hung-runtime',
    story: "a worker's containerd hangs for 25 s",
    fits: always,
    bounds: each(0),
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => hang(stage, stage.first, 'containerd'),
  },
  {
    name: 'hung-store',
    story: "the store's leader hangs for 25 s",
    fits: always,
    bounds: each(0),
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => hang(stage, await stage.rack.leader(), 'bramble-store'),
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
];
