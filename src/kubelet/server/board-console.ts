import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { CONSOLE_USER_HEADER } from '../../api/board-console.ts';
import { badRequest, StatusError } from '../../api/status.ts';
import { type Pty, spawnInPty } from '../../host/pty.ts';
import { type AcceptedWebSocket, acceptWebSocket, isWebSocket, offeredProtocols } from '../../wire/accept-websocket.ts';
import { keepAlive } from '../../wire/pass-bytes.ts';
import { CHANNEL } from '../../api/channels.ts';
import { type ChannelProtocol, chooseProtocol, decodeMessage, encodeMessage } from './channel-protocol.ts';
import type { UpgradeHandler } from './kubelet-call.ts';

/** Notes that a user's console was opened or closed, for the audit trail. */
export type ConsoleAudit = (user: string, what: 'opened' | 'closed') => void;

const CONSOLES_MAX = 8;
/** The shell waits while this much of its output is unsent. */
const UNSENT_BYTES_MAX = 256 * 1024;
const SIZE_MAX = 1000;
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** The kernel spares the agent when memory runs out; programs that a person starts must not inherit that. */
const START = 'echo 0 >/proc/self/oom_score_adj; exec "$SHELL" -l';

/** `/console`: a login shell on the board. @param audit undefined: the console is turned off */
export function boardConsole(audit: ConsoleAudit | undefined): UpgradeHandler {
  let open = 0;
  return async ({ request, signal }, upgrade) => {
    if (audit === undefined) throw new StatusError('Forbidden', 'the console is turned off on this board');
    const user = request.headers[CONSOLE_USER_HEADER];
    if (typeof user !== 'string') throw new StatusError('Forbidden', 'a console is opened through nodes/console');
    const protocol = isWebSocket(request) ? chooseProtocol(offeredProtocols(request)) : undefined;
    if (protocol?.hasStatus !== true) throw badRequest('a console needs a WebSocket with v4.channel.k8s.io or v5');
    if (open >= CONSOLES_MAX) throw new StatusError('TooManyRequests', `${CONSOLES_MAX} consoles are open already`);
    open += 1;
    let pty: Pty | undefined;
    try {
      pty = await startShell();
      pty.pause();
      keepAlive(upgrade.socket);
      const socket = await acceptWebSocket(request, upgrade, protocol.name);
      audit(user, 'opened');
      await bridge(pty, socket, protocol, signal).finally(() => audit(user, 'closed'));
    } catch (error) {
      pty?.kill('SIGHUP');
      throw error;
    } finally {
      open -= 1;
    }
  };
}

async function startShell(): Promise<Pty> {
  const { username, homedir, shell } = userInfo();
  const cwd = existsSync(homedir) ? homedir : '/';
  const env = { PATH, HOME: cwd, USER: username, LOGNAME: username, SHELL: shell ?? '/bin/sh', LANG: 'C.UTF-8' };
  return spawnInPty(['/bin/sh', '-c', START], { cwd, env });
}

/** Settles when the shell has ended or the client has left, which hangs the shell up. */
async function bridge(
  pty: Pty,
  socket: AcceptedWebSocket,
  protocol: ChannelProtocol,
  signal: AbortSignal,
): Promise<void> {
  const { promise: over, resolve } = Promise.withResolvers<void>();
  let isRunning = true;
  const onSent = (): void => {
    if (isRunning && socket.bufferedAmount < UNSENT_BYTES_MAX) pty.resume();
  };
  pty.onData((bytes) => {
    socket.send(encodeMessage(protocol, CHANNEL.stdout, bytes), onSent);
    if (socket.bufferedAmount >= UNSENT_BYTES_MAX) pty.pause();
  });
  pty.onExit(({ exitCode, signal: ending = 0 }) => {
    isRunning = false;
    const status = statusOf(ending === 0 ? exitCode : 128 + ending);
    socket.send(encodeMessage(protocol, CHANNEL.error, Buffer.from(JSON.stringify(status))));
    socket.close(1000);
    resolve();
  });
  socket.on('message', (message: Buffer) => {
    const { channel, bytes } = decodeMessage(protocol, message) ?? {};
    if (!isRunning || bytes === undefined) return;
    if (channel === CHANNEL.stdin) pty.write(bytes);
    else if (channel === CHANNEL.resize) resize(pty, bytes);
  });
  socket.on('error', () => socket.terminate());
  socket.once('close', () => resolve());
  signal.addEventListener('abort', () => socket.terminate(), { once: true });
  pty.resume();
  await over;
  if (!isRunning) return;
  pty.resume();
  pty.kill('SIGHUP');
}

/** A size that cannot be used is ignored. */
function resize(pty: Pty, message: Buffer): void {
  try {
    const { Width, Height } = JSON.parse(message.toString()) as { Width: number; Height: number };
    if (Width <= SIZE_MAX && Height <= SIZE_MAX) pty.resize(Width, Height);
  } catch {
    // It is no JSON, or the library refuses the numbers.
  }
}

/** The end of a program, as `pods/exec` tells it. */
function statusOf(exitCode: number): object {
  if (exitCode === 0) return { metadata: {}, status: 'Success' };
  return {
    metadata: {},
    status: 'Failure',
    message: `the shell ended with ${exitCode}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  };
}
