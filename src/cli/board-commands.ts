import type { Command } from 'commander';
import { rfc3339 } from '../api/time.ts';
import { initCluster, isFounding, readControlKeys } from '../bootstrap/authorities.ts';
import { loadBoardConfig } from '../bootstrap/board-config.ts';
import { type BoardFiles, boardFiles } from '../bootstrap/board-files.ts';
import { inPresentNetwork, noteNetworks } from '../bootstrap/home-networks.ts';
import { CONTROL_GROUP, ensureTokens, tokenSecret, WORKER_GROUP } from '../bootstrap/publish.ts';
import { createToken, formatToken } from '../bootstrap/token.ts';
import type { HttpApiClient } from '../client/http-api-client.ts';
import { secrets } from '../client/resources.ts';
import { findOwnAddress } from '../host/own-address.ts';
import { publicKeyHash } from '../pki/pki.ts';
import { API_PORT, LOCAL_API } from '../board/board.ts';
import { adminKubeconfig } from '../bootstrap/kubeconfig.ts';
import { PARTS } from '../board/parts.ts';
import { administratorConfig, withConfig } from './with-client.ts';

/** Adds what runs on a board: its parts, and what an administrator types there. */
export function registerBoardCommands(program: Command): void {
  program
    .command('init')
    .description(
      'make the authorities and first tokens of a new cluster; on a control board of one, see that it has tokens',
    )
    .action(async () => initBoard(boardFiles()));
  for (const { name, description, run } of PARTS) program.command(name).description(description).action(run);
  program
    .command('hand-over-dns', { hidden: true })
    .description("have another board answer this one's lookups until its agent has started again")
    .action(async () => (await import('../board/hand-over-dns.ts')).handOverBoardDns());
  program
    .command('kubeconfig')
    .description("print an administrator's kubeconfig (on a control board)")
    .option('--server <url>', "address of the API in it (default: the floating address, without one this board's)")
    .option('--tls-server-name <name>', 'name to expect in the certificate, where it is not the address')
    .action(async ({ server, ...flags }: { server?: string; tlsServerName?: string }) => {
      const files = boardFiles();
      process.stdout.write(await adminKubeconfig(files, { server: server ?? (await apiUrl(files)), ...flags }));
    });
  program
    .command('token')
    .description('make a token for further boards (on a control board)')
    .option('--role <role>', 'control or worker', 'worker')
    .option('--hours <hours>', 'how long it is good for', '24')
    .action(async (flags: { role: string; hours: string }) => {
      process.stdout.write(`${await makeToken(flags)}\n`);
    });
}

async function initBoard(files: BoardFiles): Promise<void> {
  const keys = await readControlKeys(files);
  if (keys === undefined || (await isFounding(files))) return initCluster(files, Date.now());
  const { signal } = new AbortController();
  await asAdministrator(files, async (client) =>
    ensureTokens(client, files, publicKeyHash(keys.cluster.certPem), signal),
  );
}

/** Where others than this board reach the API. */
export async function apiUrl(files: BoardFiles): Promise<string> {
  const config = await loadBoardConfig(files.config);
  const own = await findOwnAddress(config.interfaceName);
  const { apiAddress } = own === undefined ? config : inPresentNetwork(config, await noteNetworks(files.networks, own));
  const address = apiAddress ?? config.nodeAddress ?? own?.address;
  return address === undefined ? LOCAL_API : `https://${address}:${API_PORT}`;
}

/** Runs with this control board's own keys, for commands that also use its files. All others take `withCluster`. */
async function asAdministrator(files: BoardFiles, run: (client: HttpApiClient) => Promise<unknown>): Promise<void> {
  await withConfig(administratorConfig(files), 'token', run);
}

async function makeToken({ role, hours }: { role: string; hours: string }): Promise<string> {
  if (role !== 'control' && role !== 'worker') throw new Error(`--role must be control or worker: got '${role}'`);
  const lifeHours = Number(hours);
  if (!(lifeHours > 0)) throw new Error(`--hours must be a number above 0: got '${hours}'`);
  const files = boardFiles();
  const keys = await readControlKeys(files);
  if (keys === undefined) throw new Error('tokens are made on control boards, and this is not one');
  const token = createToken(publicKeyHash(keys.cluster.certPem));
  const expiration = rfc3339(Date.now() + lifeHours * 3_600_000);
  const group = role === 'control' ? CONTROL_GROUP : WORKER_GROUP;
  await asAdministrator(files, async (client) =>
    client.create(secrets, tokenSecret(token, group, `Lets a ${role} join.`, expiration)),
  );
  return formatToken(token);
}
