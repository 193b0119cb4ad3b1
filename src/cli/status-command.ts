import { X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { StatusError } from '../api/status.ts';
import type { ClientConfig } from '../client/credentials.ts';
import { summarizeClaims } from '../shelf/claims/claim-list.ts';
import { readForecast, readShelf } from '../shelf/status/read-shelf.ts';
import { shelfStatus } from '../shelf/status/shelf-status.ts';
import { print, printableError } from './print.ts';
import { forecastJson, forecastText, statusText } from './status-text.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface Flags extends ClusterFlags {
  readonly json?: true;
  readonly watch?: true;
  readonly ifLost?: string;
}

const WATCH_EVERY_MS = 2000;
const CLEAR_SCREEN = '\u001b[H\u001b[2J';

/** Adds `bramble status`. */
export function registerStatusCommand(program: Command): void {
  withClusterFlags(program.command('status'))
    .description('the shelf at a glance: boards, who holds which address, what is wrong and what to do')
    .option('--json', 'print it for programs')
    .option('-w, --watch', 'print it again whenever it changes, until Ctrl-C')
    .option('--if-lost <board>', "say what would happen if this board's plug were pulled now")
    .action(async (flags: Flags) =>
      withCluster(flags, 'status', async (client, config) => {
        const look = async (): Promise<string> => {
          const shelf = await readShelf(client, await kubeconfigEnd(config));
          if (flags.ifLost !== undefined) {
            const forecast = await readForecast(client, shelf, flags.ifLost);
            return flags.json ? forecastJson(forecast) : forecastText(forecast);
          }
          const [status, claims] = [shelfStatus(shelf), summarizeClaims(shelf)];
          return flags.json ? JSON.stringify({ ...status, claims }, null, 2) : statusText(status, claims);
        };
        return flags.watch ? watch(look, flags) : print(await look());
      }),
    );
}

/** When the client certificate ends; undefined with a token. */
async function kubeconfigEnd(config: ClientConfig): Promise<number | undefined> {
  const { cert } = await config.load();
  return cert === undefined ? undefined : new X509Certificate(cert).validToDate.getTime();
}

/** Prints each new answer of `look`. An API that is away is reported and waited for; any other error ends the command. */
async function watch(look: () => Promise<string>, { json }: Flags): Promise<never> {
  for (let shown = ''; ; await sleep(WATCH_EVERY_MS)) {
    try {
      const text = await look();
      if (text === shown) continue;
      if (!json)
        process.stdout.write(`${process.stdout.isTTY ? CLEAR_SCREEN : '\n'}${new Date().toLocaleString()}\n\n`);
      print(text);
      shown = text;
    } catch (error) {
      if (!(error instanceof StatusError) || (error.code < 500 && error.code !== 429)) throw error;
      if (shown !== 'away') process.stderr.write(`\nThe API is away, still trying: ${printableError(error)}\n`);
      shown = 'away';
    }
  }
}
