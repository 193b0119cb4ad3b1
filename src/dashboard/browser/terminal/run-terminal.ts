import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { CHANNEL } from '../../../api/channels.ts';
import { openSocket } from '../data/api.ts';

/** Joins xterm.js to a stream that speaks the protocol of `pods/exec`. Gives how it ended; undefined if it never opened. */
export async function runTerminal(box: HTMLElement, path: string, signal: AbortSignal): Promise<string | undefined> {
  const { fontFamily, color: foreground, backgroundColor: background } = getComputedStyle(box);
  const terminal = new Terminal({
    fontFamily,
    fontSize: 13,
    theme: { foreground, background },
    screenReaderMode: true,
    // Links in a program's output stay text.
    linkHandler: { activate: () => undefined },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(box);
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey));
  const socket = openSocket(path, 'v5.channel.k8s.io');
  const send = (channel: number, text: string): void => {
    if (socket.readyState === WebSocket.OPEN)
      socket.send(new TextEncoder().encode(String.fromCharCode(channel) + text));
  };
  const resize = (): void => {
    fit.fit();
    send(CHANNEL.resize, JSON.stringify({ Width: terminal.cols, Height: terminal.rows }));
  };
  const sizes = new ResizeObserver(resize);
  let ending: string | undefined;
  terminal.onData((text) => send(CHANNEL.stdin, text));
  socket.addEventListener('open', () => {
    ending = 'The connection was lost.';
    sizes.observe(box);
    terminal.focus();
  });
  socket.addEventListener('message', ({ data }: MessageEvent<ArrayBuffer>) => {
    const bytes = new Uint8Array(data);
    if (bytes[0] !== CHANNEL.error) terminal.write(bytes.subarray(1));
    else ending = endingOf(new TextDecoder().decode(bytes.subarray(1)));
  });
  signal.addEventListener('abort', () => {
    socket.close();
    sizes.disconnect();
    terminal.dispose();
  });
  await new Promise((resolve) => socket.addEventListener('close', resolve));
  return ending;
}

function endingOf(status: string): string {
  return (JSON.parse(status || '{}') as { message?: string }).message ?? 'The shell has ended.';
}
