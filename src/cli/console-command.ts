import type { Command } from 'commander';
import { CONSOLE } from '../api/board-console.ts';
import { statusErrorFrom } from '../api/status.ts';
import type { ClientConfig } from '../client/credentials.ts';
import { CHANNEL } from '../api/channels.ts';
import { type AcceptedWebSocket, newWebSocket } from '../wire/accept-websocket.ts';
import { type ClusterFlags, findCluster, withClusterFlags } from './with-client.ts';

const PROTOCOL = 'v5.channel.k8s.io';
const HANDSHAKE_MS = 15_000;
const END_OF_INPUT = '\u0004';

/** Adds `bramble board console`. */
export function registerConsoleCommand(board: Command): void {
  withClusterFlags(board.command('console <board>'))
    .description('a root shell on a board, without SSH; needs the right to create nodes/console')
    .action(async (name: string, flags: ClusterFlags) => {
      process.exitCode = await attach(await dial(await findCluster(flags), name));
    });
}

/** The socket is paused: the first prompt must find its listener. @throws StatusError with the refusal */
async function dial({ servers, load }: ClientConfig, board: string): Promise<AcceptedWebSocket> {
  const { token, serverName, insecureSkipVerify, ...pems } = await load();
  const url = `${servers[0]}/api/v1/nodes/${encodeURIComponent(board)}/${CONSOLE}`;
  const socket = await newWebSocket(url, [PROTOCOL], {
    ...pems,
    ...(serverName === undefined ? {} : { servername: serverName }),
    rejectUnauthorized: insecureSkipVerify !== true,
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    handshakeTimeout: HANDSHAKE_MS,
  });
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.once('open', () => {
      socket.pause();
      resolve(socket);
    });
    socket.once('unexpected-response', (_request, response) => {
      const refuse = (chunks: Buffer[]): void =>
        reject(statusErrorFrom(parsed(Buffer.concat(chunks)), response.statusCode ?? 500));
      response.take(16).toArray().then(refuse, reject);
    });
  });
}

/** Joins this terminal to the shell, and gives its exit code. */
async function attach(socket: AcceptedWebSocket): Promise<number> {
  const { stdin, stdout } = process;
  const send = (channel: number, data: Buffer | string): void =>
    socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(data)]));
  const resize = (): void => send(CHANNEL.resize, JSON.stringify({ Width: stdout.columns, Height: stdout.rows }));
  let exitCode: number | undefined;
  socket.on('message', (message: Buffer) => {
    if (message[0] === CHANNEL.error) exitCode = exitCodeOf(parsed(message.subarray(1)));
    else if (!stdout.write(message.subarray(1))) socket.pause();
  });
  stdout.on('drain', () => socket.resume()).on('resize', resize);
  if (stdout.isTTY) resize();
  if (stdin.isTTY) stdin.setRawMode(true);
  stdin.on('data', (bytes: Buffer) => send(CHANNEL.stdin, bytes)).once('end', () => send(CHANNEL.stdin, END_OF_INPUT));
  socket.resume();
  await new Promise((resolve) => socket.once('close', resolve));
  if (stdin.isTTY) stdin.setRawMode(false);
  stdin.destroy();
  if (exitCode === undefined) throw new Error('the connection to the board was lost');
  return exitCode;
}

function exitCodeOf(status: unknown): number {
  return Number((status as { details?: { causes?: { message?: string }[] } }).details?.causes?.[0]?.message ?? 0);
}

/** JSON where it is JSON, else the text. */
function parsed(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return bytes.toString();
  }
}
