import { createSocket, type Socket } from 'node:dgram';
import type { EventEmitter } from 'node:events';
import { Bonjour, type Browser, type Service } from 'bonjour-service';
import { setTimeout as sleep } from 'node:timers/promises';
import { untilAborted } from '../process/until-aborted.ts';

/** Boards find each other by multicast DNS service discovery (RFC 6762, RFC 6763). The one file that knows bonjour-service. */

/** What a board says of itself on the local network. Nothing here is secret, and nothing heard is believed without TLS. */
export interface Announcement {
  /** Instance name, unique on the network: of two that are the same the later is never announced. */
  readonly name: string;
  /** Name of the address, ending in `.local`; must be nobody else's, for it is announced without asking. */
  readonly host: string;
  readonly port: number;
  /** The address to reach it at: the library would give out every interface's, bridges of pods among them. */
  readonly address: string;
  readonly txt: Readonly<Record<string, string>>;
}

const TYPE = 'bramble';
const GROUP = '224.0.0.251';
/** Between two tries to get the port, and two looks at the membership. */
const AGAIN_MS = 5_000;
/** To take the announcement back when the board stops. */
const GOODBYE_MS = 1_000;
/** Asked again after this: answers get lost, boards come back with other addresses. */
const QUERY_MS = 2_000;
/** Announcements remembered, the latest: anybody on the network may make up as many as they like. */
const FOUND_MAX = 64;
/** The library remembers all; beyond this it starts afresh. */
const SERVICES_MAX = 256;

interface MdnsOptions {
  /** The own address on the network to speak on. */
  readonly address: string;
  readonly onError: (error: unknown) => void;
}

interface BrowserOptions extends MdnsOptions {
  /**
   * The pause between questions doubles up to this (RFC 6762 section 5.2), since each wakes every board; without, it stays
   * as short as at first. Boards announce themselves unasked when they start.
   */
  readonly pauseMsMax?: number;
}

/**
 * Speaks until aborted. The port may be held by another program, and the interface may go and come back: neither must cost
 * the board the part that speaks, so it begins again.
 *
 * @param speak is called with a signal that is aborted when the port turns out to be taken, too
 */
async function keepOpen(
  { address, onError }: MdnsOptions,
  speak: (bonjour: Bonjour, signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  let told = '';
  while (!signal.aborted) {
    const broken = new AbortController();
    const socket = createSocket({ type: 'udp4', reuseAddr: true });
    // The library's types leave out what it hands on to multicast-dns, and the emitter of that.
    const options: object = { interface: address, bind: '0.0.0.0', socket };
    const bonjour = new Bonjour(options, onError);
    const { server } = bonjour as unknown as { readonly server: { readonly mdns: EventEmitter } };
    server.mdns.on('error', (error) => broken.abort(error));
    const rejoining = setInterval(() => rejoin(socket, address), AGAIN_MS);
    await speak(bonjour, AbortSignal.any([signal, broken.signal]));
    clearInterval(rejoining);
    await close(bonjour);
    if (signal.aborted) return;
    const reason = String(broken.signal.reason);
    if (reason !== told) onError(broken.signal.reason); // once, and not each time: a log wears the card
    told = reason;
    await sleep(AGAIN_MS, undefined, { signal }).catch(() => undefined); // rejects only when aborted
  }
}

/** Joins the group once more where the kernel has forgotten the membership, as it does with an interface made anew. */
function rejoin(socket: Socket, address: string): void {
  try {
    socket.addMembership(GROUP, address);
  } catch {
    return; // still a member, or the interface is away
  }
  try {
    // Memberships of interfaces that are gone count for the kernel's limit of 20.
    for (;;) socket.dropMembership(GROUP, address);
  } catch {
    // none is left
  }
  try {
    socket.addMembership(GROUP, address);
    socket.setMulticastInterface(address);
  } catch {
    // away again: the next time
  }
}

async function close(bonjour: Bonjour): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  bonjour.destroy(() => resolve());
  await promise;
}

/** Announces until aborted, then says goodbye. */
export async function runAnnouncer(
  announcement: Announcement,
  options: MdnsOptions,
  signal: AbortSignal,
): Promise<void> {
  await keepOpen(options, async (bonjour, stop) => announce(bonjour, announcement, stop), signal);
}

async function announce(bonjour: Bonjour, announcement: Announcement, signal: AbortSignal): Promise<void> {
  const { name, host, port, txt, address } = announcement;
  const service = bonjour.publish({ name, type: TYPE, port, txt, host, disableIPv6: true });
  // It is probing for its name now; the records are asked for only after that.
  const all = service.records.bind(service);
  service.records = () => [
    ...all().filter((record) => record.type !== 'A' && record.type !== 'AAAA'),
    { name: service.host, type: 'A', ttl: 120, data: address },
  ];
  await untilAborted(signal);
  // Without its port it has said nothing, and would wait for ever to take it back.
  const goodbye = new Promise<void>((resolve) => bonjour.unpublishAll(() => resolve()));
  await Promise.race([goodbye, sleep(GOODBYE_MS, undefined, { ref: false })]);
}

/** Tells of each announcement heard, again whenever it changes, until aborted. */
export async function runBrowser(
  onFound: (announcement: Announcement) => void,
  options: BrowserOptions,
  signal: AbortSignal,
): Promise<void> {
  const found = new Map<string, string>();
  const tell = (service: Service): void => {
    const announcement = read(service);
    if (announcement === undefined) return;
    const text = JSON.stringify(announcement);
    if (found.get(announcement.name) === text) return;
    found.set(announcement.name, text);
    const [oldest = ''] = found.keys();
    if (found.size > FOUND_MAX) found.delete(oldest);
    onFound(announcement);
  };
  await keepOpen(options, async (bonjour, stop) => browseOn(bonjour, tell, options.pauseMsMax, stop), signal);
}

async function browseOn(
  bonjour: Bonjour,
  tell: (service: Service) => void,
  pauseMsMax: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  const browse = (): Browser => {
    const made = bonjour.find({ type: TYPE });
    made.on('up', tell);
    made.on('txt-update', tell);
    made.on('srv-update', tell);
    return made;
  };
  let browser = browse();
  try {
    for (let pauseMs = QUERY_MS; !signal.aborted; pauseMs = Math.min(2 * pauseMs, pauseMsMax ?? QUERY_MS)) {
      if (browser.services.length > SERVICES_MAX) {
        browser.stop();
        browser = browse();
      }
      browser.update();
      await sleep(pauseMs, undefined, { signal });
    }
  } catch {
    // aborted
  }
  browser.stop();
}

/** Undefined where what was heard is not whole. */
function read(service: Service): Announcement | undefined {
  const address = service.addresses?.find((one) => !one.includes(':')) ?? service.referer?.address;
  if (address === undefined || !Number.isInteger(service.port)) return undefined;
  const txt: Record<string, string> = {};
  for (const [key, value] of Object.entries((service.txt ?? {}) as Record<string, unknown>)) txt[key] = String(value);
  return { name: service.name, host: service.host, port: service.port, address, txt };
}
