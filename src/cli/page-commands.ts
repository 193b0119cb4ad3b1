import { spawn } from 'node:child_process';
import type { Command } from 'commander';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { ClientConfig } from '../client/credentials.ts';
import type { Caller } from '../client/delegated/authenticator.ts';
import { boardFiles } from '../bootstrap/board-files.ts';
import { apiUrl } from './board-commands.ts';
import { LOCAL_API } from '../board/board.ts';
import { findPage } from '../dashboard/find-page.ts';
import { createPass, familyPass, hasEnded, LINK_MS, listPasses, withdrawPass } from '../dashboard/passes.ts';
import { print } from './print.ts';
import { qrText } from './qr-text.ts';
import { table } from './table.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface LinkFlags extends ClusterFlags {
  readonly url?: string;
}

const SESSION_MS = 30 * 86_400_000;
const FAMILY_NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/;

/** Adds `bramble open` and `bramble page`. */
export function registerPageCommands(program: Command): void {
  withLinkFlags(program.command('open'))
    .description('open the page in the browser, signed in as you, by a link that works once')
    .option('--no-browser', 'only print the link, with a QR code for a phone')
    .action(open);
  const page = program.command('page').description('who can see the page');
  withLinkFlags(page.command('share <name>'))
    .description('make a read-only link for the family, good on any device until you withdraw it')
    .action(share);
  withClusterFlags(page.command('list'))
    .description('list family links and signed-in browsers')
    .action(async (flags: ClusterFlags) => print(await withCluster(flags, 'page', list)));
  withClusterFlags(page.command('withdraw <name>'))
    .description('end a family link or sign a browser out, by its name in the list')
    .action(withdraw);
}

function withLinkFlags(command: Command): Command {
  return withClusterFlags(command).option('--url <url>', "the page's address (default: at the address of the API)");
}

async function open(flags: LinkFlags & { readonly browser: boolean }): Promise<void> {
  const link = await makeLink(flags, async (client) => {
    const nowMs = Date.now();
    const user = await whoAmI(client);
    return createPass(
      client,
      { kind: 'link', user, endsMs: nowMs + LINK_MS, sessionEndsMs: nowMs + SESSION_MS },
      nowMs,
    );
  });
  process.stderr.write(`The link works once, within ${LINK_MS / 60_000} minutes.\n`);
  if (!flags.browser || !(await openBrowser(link))) showQr(link);
}

async function share(name: string, flags: LinkFlags): Promise<void> {
  if (!FAMILY_NAME.test(name)) throw new Error(`a name has up to 40 small letters, digits and dashes: got "${name}"`);
  const link = await makeLink(flags, async (client) =>
    createPass(client, familyPass(name), Date.now(), name).catch((error: unknown) => {
      if (!isReason(error, 'AlreadyExists')) throw error;
      throw new Error(`there is a link "${name}" already: choose another name, or "bramble page withdraw ${name}"`);
    }),
  );
  showQr(link);
  process.stderr.write(`Whoever has this link can look, until you type: bramble page withdraw ${name}\n`);
}

async function list(client: ApiClient): Promise<string> {
  const passes = (await listPasses(client)).filter((pass) => !hasEnded(pass, Date.now()));
  const rows = passes.map(({ id, kind, user, endsMs, secret }) => {
    const ends = endsMs === null ? 'never' : new Date(endsMs).toISOString().replace(/\.\d+/, '');
    return [id, kind, user.username, secret.metadata?.creationTimestamp ?? '', ends];
  });
  return table(['NAME', 'KIND', 'USER', 'MADE', 'ENDS'], rows);
}

async function withdraw(name: string, flags: ClusterFlags): Promise<void> {
  await withCluster(flags, 'page', async (client) => withdrawPass(client, name)).catch((error: unknown) => {
    throw isReason(error, 'NotFound') ? new Error(`there is no "${name}": see "bramble page list"`) : error;
  });
  print(`${name} is withdrawn.`);
}

/** Prints the link alone on standard output. Its code is in the fragment, which browsers send to nobody. */
async function makeLink(flags: LinkFlags, makeCode: (client: ApiClient) => Promise<string>): Promise<string> {
  const link = await withCluster(flags, 'page', async (client, config) => {
    const url = await pageUrl(client, config, flags);
    return new URL(`/#link=${await makeCode(client)}`, url).href;
  }).catch((error: unknown) => {
    if (!isReason(error, 'Forbidden')) throw error;
    throw new Error('only administrators make links: open https://bramble.local/ and sign in with your token');
  });
  print(link);
  return link;
}

async function pageUrl(
  client: ApiClient,
  { servers: [server = ''] }: ClientConfig,
  { url }: LinkFlags,
): Promise<string> {
  if (url !== undefined) {
    if (URL.parse(url)?.protocol !== 'https:') throw new Error(`--url must begin with https://: got "${url}"`);
    return url;
  }
  // On a control board the link is for another device.
  const api = server === LOCAL_API ? await apiUrl(boardFiles()).catch(() => server) : server;
  const found = await findPage(client, new URL(api).hostname);
  process.stderr.write(
    `A browser warns until it trusts your home's certificate, whose SHA-256 is\n${found.fingerprint}\nThat ends the warning at the page's name, not at its address: add --url https://bramble.local\n\n`,
  );
  return found.url;
}

async function whoAmI(client: ApiClient): Promise<Caller> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  const answer = await client.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', review);
  const { status } = answer as { status: { userInfo: Partial<Caller> } };
  return { username: '', uid: '', groups: [], extra: {}, ...status.userInfo };
}

function showQr(link: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\n${qrText(link)}\n`);
}

/** False where there is no desktop. */
async function openBrowser(link: string): Promise<boolean> {
  const isMac = process.platform === 'darwin';
  if (!isMac && !process.env['DISPLAY'] && !process.env['WAYLAND_DISPLAY']) return false;
  const child = spawn(isMac ? 'open' : 'xdg-open', [link], { stdio: 'ignore', detached: true });
  child.unref();
  return new Promise((resolve) => child.once('spawn', () => resolve(true)).once('error', () => resolve(false)));
}
