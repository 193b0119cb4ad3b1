import { execAny } from '../../src/host/exec.ts';
import { findBoard } from '../../src/rack/layout.ts';
import {
  always,
  type Day,
  dropping,
  during,
  each,
  EVERYBODY,
  hasTwoPlaces,
  spreadAgain,
  WITHOUT_FIRST,
} from './day.ts';
import { withPods } from './guests.ts';

const HOST_PORT = 8099;

export const NETWORK_DAYS: readonly Day[] = [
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
    play: async (stage) => during(stage, [stage.first], dropping(''), async () => stage.last(30, 15)),
  },
  {
    name: 'split',
    story: 'the link between two switches fails for 30 s: a worker and a control board are on the far one',
    fits: ({ control, first, second }) => control.length > 1 && !control.includes(first) && first !== second,
    // Visitors reach both halves, and each half answers for every address.
    bounds: {},
    kept: [],
    untouched: ['db', 'cache', 'job'],
    play: async (stage) => {
      const far = [stage.first, stage.control[0] ?? ''];
      const near = stage.all.filter((board) => !far.includes(board));
      const from = (boards: readonly string[]): readonly [string, string] =>
        dropping(`ether saddr { ${boards.map((board) => findBoard(stage.rack.layout, board).mac).join()} }`);
      await during(stage, far, from(near), async () => during(stage, near, from(far), async () => stage.last(30, 15)));
    },
  },
  {
    name: 'lossy',
    story: 'a worker loses a fifth of its packets for a minute',
    fits: hasTwoPlaces,
    bounds: {},
    kept: [],
    untouched: ['db', 'cache', 'job'],
    keepsLeases: true,
    play: async (stage) =>
      during(stage, [stage.first], dropping('numgen random mod 5 == 0'), async () => stage.last(60, 15)),
  },
  {
    name: 'flushed',
    story: 'another program flushes the packet filter of every board',
    fits: always,
    bounds: each(15),
    kept: [],
    untouched: EVERYBODY,
    play: async (stage) => {
      const guest = { board: stage.first, script: `httpd -f -p ${HOST_PORT} -h /etc`, hostPort: HOST_PORT };
      const url = `http://${findBoard(stage.rack.layout, stage.first).address}:${HOST_PORT}/hostname`;
      const answers = async (): Promise<boolean> =>
        (await execAny(['curl', '-sf', '--noproxy', '*', '--max-time', '1', url])).code === 0;
      await withPods(stage.rack, [guest], async () => {
        await stage.until('a host port answers', answers, 60);
        await during(stage, stage.all, ['nft flush ruleset', ''], async () => stage.last(5));
        await stage.until('the host port answers again', answers, 30);
      });
    },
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
