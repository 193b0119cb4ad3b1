import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** The boards' way to the API server, which a test can close. */
export interface ApiRelay {
  readonly url: string;
  setOpen(isOpen: boolean): void;
  close(): void;
}

export async function startApiRelay(apiUrl: string): Promise<ApiRelay> {
  const sockets = new Set<Socket>();
  let isOpen = true;
  const server = createServer((socket) => {
    if (!isOpen) {
      socket.destroy();
      return;
    }
    const api = connect(Number(new URL(apiUrl).port), '127.0.0.1');
    for (const end of [socket, api]) {
      sockets.add(end.setNoDelay().on('error', () => undefined));
      end.on('close', () => [socket, api].forEach((one) => sockets.delete(one.destroy())));
    }
    socket.pipe(api).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const setOpen = (now: boolean): void => {
    isOpen = now;
    if (!now) for (const socket of sockets) socket.destroy();
  };
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    setOpen,
    close() {
      setOpen(false);
      server.close();
    },
  };
}
