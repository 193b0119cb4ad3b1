import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { BlockList } from 'node:net';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import type { Frontend, Stream } from './plan/route-plan.ts';

/** HAProxy has no UDP, so Bramble relays it itself: in a thread, where a flood cannot hold up the API server. */

const THREAD = 'bramble-datagram-relay';
/** For each port. The client that has been silent longest gives way. */
const CLIENTS_MAX = 1024;
const SILENCE_MS = 120_000;

interface Order {
  readonly address: string;
  readonly streams: ReadonlyMap<number, Stream>;
}

/** Relays the UDP ports of a plan. */
export class DatagramRelay {
  readonly #onFailure: (error: unknown) => void;
  #thread: Worker | undefined;

  /** @param onFailure told when the thread has died; the next `serve` starts another */
  constructor(onFailure: (error: unknown) => void) {
    this.#onFailure = onFailure;
  }

  /** Serves exactly these ports from now on. @throws Error when one cannot be listened on; the others are served */
  async serve(address: string, frontends: readonly Frontend[], signal: AbortSignal): Promise<void> {
    const streams = frontends.flatMap(({ ports, streams: [stream] = [] }) =>
      ports.flatMap(({ port, isUdp }) => (isUdp === true && stream !== undefined ? [[port, stream] as const] : [])),
    );
    if (streams.length === 0) return this.close();
    this.#thread ??= new Worker(new URL(import.meta.url), { workerData: THREAD }).on('error', (error) => {
      this.#thread = undefined;
      this.#onFailure(error);
    });
    const answered = once(this.#thread, 'message', { signal });
    this.#thread.postMessage({ address, streams: new Map(streams) } satisfies Order, []);
    const [failures] = (await answered) as [string[]];
    if (failures.length > 0) throw new Error(`UDP is not relayed: ${failures.join(', ')}`);
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
  }
}

interface Client {
  readonly from: RemoteInfo;
  readonly server: string;
  readonly socket: Socket;
  readonly silence: NodeJS.Timeout;
  /** Settles once the socket leads to the server. */
  readonly connected: Promise<unknown>;
}

/** One port. Each client keeps its server, and has a socket of its own by which answers find their way back. */
class RelayedPort {
  readonly socket = createSocket('udp4').on('message', this.#relay.bind(this)).on('error', ignore);
  /** The client that spoke last is last. */
  readonly #clients = new Map<string, Client>();
  #backends: Stream['backends'] = [];
  #admits: (address: string) => boolean = () => false;

  follow({ backends, guards: { allowedSources = ['0.0.0.0/0'], deniedSources = [] } = {} }: Stream): void {
    const [allowed, denied] = [rangesOf(allowedSources), rangesOf(deniedSources)];
    this.#backends = backends;
    this.#admits = (address) => allowed.check(address) && !denied.check(address);
    for (const [key, { from, server }] of this.#clients)
      if (!this.#admits(from.address) || !backends.some(({ servers }) => servers.includes(server))) this.#forget(key);
  }

  close(): void {
    for (const key of this.#clients.keys()) this.#forget(key);
    this.socket.close();
  }

  #relay(datagram: Buffer, from: RemoteInfo): void {
    const key = `${from.address}:${from.port}`;
    const client = this.#clients.get(key) ?? this.#meet(key, from);
    if (client === undefined) return;
    this.#clients.delete(key);
    this.#clients.set(key, client);
    client.silence.refresh();
    client.connected.then(() => client.socket.send(datagram, ignore)).catch(ignore);
  }

  #meet(key: string, from: RemoteInfo): Client | undefined {
    let dice = Math.random() * this.#backends.reduce((sum, { weight }) => sum + weight, 0);
    const { servers = [] } = this.#backends.find(({ weight }) => (dice -= weight) < 0) ?? {};
    const server = servers[Math.floor(Math.random() * servers.length)];
    if (server === undefined || from.port === 0 || !this.#admits(from.address)) return undefined;
    if (this.#clients.size >= CLIENTS_MAX) this.#forget(this.#clients.keys().next().value ?? '');
    const silence = setTimeout(() => this.#forget(key), SILENCE_MS);
    const socket = createSocket('udp4').on('error', ignore);
    socket.on('message', (answer) => {
      silence.refresh();
      this.socket.send(answer, from.port, from.address, ignore);
    });
    const [host, port] = server.split(':');
    const connected = once(socket, 'connect');
    socket.connect(Number(port), host);
    return { from, server, socket, silence, connected };
  }

  #forget(key: string): void {
    const client = this.#clients.get(key);
    this.#clients.delete(key);
    clearTimeout(client?.silence);
    client?.socket.close();
  }
}

/** A datagram may be lost. */
function ignore(): void {}

function rangesOf(ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const [base = '', length] of ranges.map((range) => range.split('/'))) list.addSubnet(base, Number(length));
  return list;
}

/** Gives the reasons why ports cannot be listened on. */
async function follow(ports: Map<number, RelayedPort>, { address, streams }: Order): Promise<string[]> {
  const failures: string[] = [];
  const drop = (number: number): void => {
    ports.get(number)?.close();
    ports.delete(number);
  };
  for (const number of ports.keys()) if (!streams.has(number)) drop(number);
  for (const [number, stream] of streams) {
    const port = ports.get(number) ?? new RelayedPort();
    port.follow(stream);
    if (ports.has(number)) continue;
    ports.set(number, port);
    await once(port.socket.bind(number, address), 'listening').catch((error: unknown) => {
      failures.push(String(error));
      drop(number);
    });
  }
  return failures;
}

if (workerData === THREAD) {
  const ports = new Map<number, RelayedPort>();
  parentPort?.on(
    'message',
    (order: Order) => void follow(ports, order).then((failures) => parentPort?.postMessage(failures, [])),
  );
}
