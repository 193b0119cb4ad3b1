import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unpackedPackages } from '../debian-programs.ts';
import { always, type Day, during, each, EVERYBODY, hasTwoPlaces, type Stage, WITHOUT_FIRST } from './day.ts';

/**
 * All boards share this machine's clock. So libfaketime shifts the wall clock of Bramble's own units and of the programs that they
 * start, TLS included. systemd, containerd and the pods keep the true time.
 */
const FOLDER = '/etc/systemd/system/bramble-.service.d';
const DROP_IN = `[Service]
Environment=LD_PRELOAD=/usr/local/lib/faketime.so FAKETIME_TIMESTAMP_FILE=/etc/faketime FAKETIME_CACHE_DURATION=1
Environment=FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1`;
const RESTART = "systemctl daemon-reload; systemctl try-restart 'bramble-store*' 'bramble-server*' 'bramble-agent*'";

/** The shell command that shifts a board's clock. */
export const setClock = (seconds: number): string =>
  `echo ${seconds < 0 ? '' : '+'}${seconds} >/etc/faketime.new; mv /etc/faketime.new /etc/faketime`;

/** Makes the boards' clocks settable. @returns how to undo it */
export async function withFakeClocks(
  { rack }: Pick<Stage, 'rack'>,
  boards: readonly string[],
): Promise<() => Promise<void>> {
  const machine = process.arch === 'arm64' ? 'aarch64' : 'x86_64';
  const tree = await unpackedPackages(['libfaketime']);
  const library = await readFile(join(tree, `usr/lib/${machine}-linux-gnu/faketime/libfaketimeMT.so.1`), 'base64');
  const install = `base64 -d >/usr/local/lib/faketime.so; ${setClock(0)}; mkdir -p ${FOLDER}; echo "$0" >${FOLDER}/clock.conf`;
  const undo = async (): Promise<void> => {
    const remove = `rm -r ${FOLDER}; ${RESTART}; rm /etc/faketime /usr/local/lib/faketime.so`;
    for (const board of boards) await rack.tryExec(board, ['sh', '-c', remove]);
  };
  try {
    for (const board of boards) await rack.exec(board, ['sh', '-ec', `${install}; ${RESTART}`, DROP_IN], library);
    return undo;
  } catch (error) {
    await undo();
    throw error;
  }
}

/** @throws Error unless the board's Lease shows that its agent lives in the future */
async function seeShifted({ rack, first, until }: Stage): Promise<void> {
  const read = ['get', 'lease', '-n', 'kube-node-lease', first, '-o', 'jsonpath={.spec.renewTime}'];
  const isAhead = async (): Promise<boolean> => Date.parse(await rack.kubectl(read)) > Date.now() + 3_600_000;
  await until(`${first} renews its Lease with tomorrow's date`, isAhead, 60);
}

export const CLOCK_DAYS: readonly Day[] = [
  {
    name: 'clock-jump',
    story: 'the clocks jump a day ahead, one board after the other, and then back',
    fits: always,
    bounds: each(0),
    kept: [],
    untouched: EVERYBODY,
    keepsLeases: true,
    prepare: async (stage) => withFakeClocks(stage, stage.all),
    play: async (stage) => {
      const { rack, all, last } = stage;
      for (const board of all) {
        await rack.exec(board, ['sh', '-ec', setClock(86_400)]);
        await last(10, 3);
      }
      await seeShifted(stage);
      for (const board of all) {
        await rack.exec(board, ['sh', '-ec', setClock(0)]);
        await last(10, 3);
      }
    },
  },
  {
    name: 'clock-1970',
    story: 'a worker boots in 1970, and learns the time 40 s later',
    fits: hasTwoPlaces,
    bounds: WITHOUT_FIRST,
    kept: ['db'],
    untouched: ['cache'],
    prepare: async (stage) => withFakeClocks(stage, [stage.first]),
    play: async (stage) => {
      const { rack, first, last } = stage;
      // Written for the next boot: the agent must not see it while it runs.
      const atBoot = `f+! /etc/faketime 0644 - - - ${86_400 - Math.floor(Date.now() / 1000)}`;
      const harm = `echo '${atBoot}' >/etc/tmpfiles.d/faketime.conf`;
      await during(stage, [first], [harm, `rm /etc/tmpfiles.d/faketime.conf; ${setClock(0)}`], async () => {
        await rack.pull(first);
        await rack.plug(first);
        const says = async (): Promise<boolean> =>
          (await rack.exec(first, ['journalctl', '-b', '-u', 'bramble-join', '-o', 'cat'])).includes('clock says 1970');
        await Promise.all([last(40, 5), stage.until(`${first} says that its clock is wrong`, says, 90)]);
      });
    },
  },
];
