import type { Command } from 'commander';
import { publicKeyHash } from '../pki/pki.ts';
import { systemClock } from '../process/clock.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { promoteBoards } from '../shelf/lifecycle/promote-boards.ts';
import { recoverStore } from '../shelf/lifecycle/recover-store.ts';
import { removeBoard, replaceBoard } from '../shelf/lifecycle/remove-board.ts';
import { boardGroup } from './board-group.ts';
import { confirm } from './confirm.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

type Flags = ClusterFlags & { readonly yes?: true; readonly address?: string };

/** Adds `bramble board remove`, `replace`, `promote` and `recover`. */
export function registerRemoveCommands(program: Command): void {
  const add = (usage: string, description: string): Command =>
    withClusterFlags(boardGroup(program).command(usage).description(description)).option('--yes', 'do not ask');
  add('remove <board>', 'take a board out of the cluster for good, up or dead; its claims move').action(
    async (board: string, flags: Flags) =>
      print(
        await withCluster(flags, 'board', async (client) =>
          removeBoard(client, board, asking(flags, `Remove ${board}?`)),
        ),
      ),
  );
  add('replace <board>', 'take a board out, wait for a new one of its name, and fill its claims').action(
    async (board: string, flags: Flags) =>
      print(
        await withCluster(flags, 'board', async (client) =>
          replaceBoard(client, board, asking(flags, `Replace ${board}?`)),
        ),
      ),
  );
  add('promote <board...>', 'make workers control boards: one control board grows to three, five or seven').action(
    async (names: string[], flags: Flags) => {
      await withCluster(flags, 'board', async (client, config) => {
        const boards = await openBoards(client, config);
        const { ca } = await config.load();
        if (ca === undefined) throw new Error("this takes a kubeconfig with the cluster's authority");
        const options = { client, boards, clock: systemClock, caHash: publicKeyHash(ca) };
        await promoteBoards([...new Set(names)], { ...options, ...asking(flags, `Promote ${names.join(', ')}?`) });
      });
      print(
        `Done. In bramble.yaml, give ${names.join(' and ')} \`role: control\`, and \`taints: []\` if ordinary pods are to run there.`,
      );
    },
  );
  add('recover <board>', 'make the last control board a cluster again, when the others are lost for good')
    .option('--address <address>', 'where the board is (default: BOARD.local)')
    .action(async (board: string, flags: Flags) =>
      withCluster(flags, 'board', async (client, config) => {
        const { ca, cert, key } = await config.load();
        if (cert === undefined)
          throw new Error("no API server can check a token now: use a kubeconfig with an administrator's certificate");
        const way = { address: flags.address ?? `${board}.local`, tls: { ca, cert, key } };
        print(
          await recoverStore(client, board, {
            ...way,
            ...asking(flags, 'Are the other control boards lost for good?'),
          }),
        );
      }),
    );
}

function asking({ yes }: Flags, question: string): Parameters<typeof removeBoard>[2] {
  return {
    progress: createProgress(process.stdout),
    agree: async () => (yes === true ? undefined : confirm(question)),
  };
}
