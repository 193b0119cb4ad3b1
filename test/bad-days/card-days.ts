import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { boardPaths } from '../../src/rack/rack-paths.ts';
import { always, type Day, during, each, EVERYBODY, type Stage } from './day.ts';
import { GUESTS, withPods } from './guests.ts';
import { NAMESPACE } from './household.ts';

/** As in src/mirror/volume-mount.ts, which says why not `-o loop`. */
const MOUNT =
  'device=$(losetup --find --show "$0"); exec 3<"$device"; losetup --detach "$device"; mount "$device" "$1"';
/** The rack switches eviction for a full disk off. On a card of its own, the board has the defaults. */
const CONFIG = 'upper/etc/bramble/config.yaml';
const FILLER = '/var/lib/bramble/filler';

/**
 * Boots a board from a small ext4 of its own, since the rack's boards share this machine's disk. The board's mount namespace
 * alone keeps it mounted. @returns the function that moves the board's files back
 */
async function onSmallCard({ rack }: Stage, board: string): Promise<() => Promise<void>> {
  const { dir } = boardPaths(rack.paths, board);
  const [image, aside] = [join(rack.paths.root, 'card.img'), join(rack.paths.root, 'card')];
  const run = async (script: string): Promise<unknown> => exec(['sh', '-ec', script, image, aside, dir]);
  await rack.pull(board);
  await run(`rm -f "$0"; mkdir -p "$1"; mkfs.ext4 -q -m 0 -i 8192 "$0" $(($(du -sm "$2" | cut -f1) + 400))M; ${MOUNT}
    cp -a "$2/." "$1"; sed -i.rack /^evictionHard:/d "$1/${CONFIG}"; mount --bind "$1" "$2"; umount "$1"`);
  try {
    await rack.plug(board);
  } finally {
    await run('umount --lazy "$2"');
  }
  return async () => {
    await rack.pull(board);
    await run(
      `${MOUNT}; mv "$1/${CONFIG}.rack" "$1/${CONFIG}"; rm -rf "$2/upper" "$2/persistent"; cp -a "$1/upper" "$1/persistent" "$2"; umount "$1"; rm -d "$0" "$1"`,
    );
    await rack.plug(board);
  };
}

export const CARD_DAYS: readonly Day[] = [
  {
    name: 'full-card',
    story: "a pod fills a worker's card, until it is evicted",
    fits: always,
    bounds: each(0),
    kept: [],
    untouched: EVERYBODY,
    prepare: async (stage) => onSmallCard(stage, stage.first),
    play: async ({ rack, first, until, last }) =>
      withPods(rack, [{ board: first, script: 'cat /dev/zero >/filler; exec sleep 99999' }], async () => {
        const read = ['get', 'pod', '-n', GUESTS, 'guest-0', '-o', 'jsonpath={.status.reason}'];
        await until('the pod is evicted', async () => (await rack.kubectl(read)) === 'Evicted', 120);
        await last(30, 15);
      }),
  },
  {
    name: 'stalled-card',
    story: "a control board's card takes no write for 25 s",
    fits: ({ control, first }) => control.length > 1 && !control.includes(first),
    bounds: each(3),
    kept: [],
    untouched: EVERYBODY,
    prepare: async (stage) => onSmallCard(stage, stage.control[0] ?? ''),
    play: async (stage) => {
      const { rack, control, until } = stage;
      const stall = `findmnt -no SOURCE -T "$0" | grep -q ^/dev/loop; fsfreeze -f "$0"; sleep 25; fsfreeze -u "$0"`;
      const write = async (): Promise<boolean> =>
        (await rack.kubectl([
          'annotate',
          'namespace',
          NAMESPACE,
          '--overwrite',
          `at=${Date.now()}`,
          '--request-timeout=5s',
        ])) !== '';
      const writeLater = async (): Promise<void> => {
        await stage.last(3);
        await until('the API takes a write meanwhile', write, 15);
      };
      await Promise.all([rack.exec(control[0] ?? '', ['sh', '-ec', stall, '/var/lib/bramble']), writeLater()]);
    },
  },
  {
    name: 'full-control',
    story: "a control board's card is full to the last byte for a minute, while objects are written",
    fits: ({ control, first }) => control.length > 1 && !control.includes(first),
    bounds: each(3),
    kept: [],
    untouched: EVERYBODY,
    prepare: async (stage) => onSmallCard(stage, stage.control[0] ?? ''),
    play: async (stage) => {
      const { rack, control, until, last } = stage;
      const [board = ''] = control;
      // Enough to fill the log's segments, so that the store needs a new one.
      const write = async (): Promise<void> => {
        for (let i = 0; i < 40; i += 1) {
          const data = { text: `${i} `.repeat(200_000) };
          const object = {
            apiVersion: 'v1',
            kind: 'ConfigMap',
            metadata: { namespace: NAMESPACE, name: 'big' },
            data,
          };
          const put = async () => rack.kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(object));
          await until('the API takes a write', async () => (await put()) !== '', 30);
        }
      };
      await during(stage, [board], [`! cat /dev/zero >${FILLER}`, `rm ${FILLER}`], async () => {
        await Promise.all([write(), last(60, 15)]);
      });
      const healthy = async (): Promise<boolean> =>
        (await rack.exec(board, ['curl', '-sm', '5', 'http://127.0.0.1:2381/health'])).includes('"true"');
      await until(`the store of ${board} is healthy`, healthy, 120);
    },
  },
];
