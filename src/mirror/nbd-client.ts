import type { Duplex } from 'node:stream';
import {
  bigEndian,
  CAN_FLUSH,
  COMMAND,
  GREETING,
  HANDSHAKE_FLAGS,
  OPTION_EXPORT_NAME,
  OPTION_MAGIC,
  parse,
  type Parser,
  REPLY_BYTES,
  REPLY_MAGIC,
  REQUEST_BYTES,
  REQUEST_MAGIC,
  sender,
} from './nbd-wire.ts';

/** Name of the one export of each storage daemon. */
export const EXPORT_NAME = 'image';

/** A request's flags lie above its command. */
const FUA_FLAG = 1 << 16;
/** SEND_FUA as well. A server without it would take the flag for nothing. */
const CAN_FLUSH_AND_FUA = CAN_FLUSH | 8;

/** The server's disk has failed a request. */
export class DiskError extends Error {}

interface Waiting {
  readonly replyBytes: number;
  readonly resolve: (data: Buffer) => void;
  readonly reject: (error: Error) => void;
}

/**
 * One connection to an image that a storage daemon exports. The first error of any kind ends it for good: a server that is
 * met again may have lost writes that it had confirmed and not flushed.
 */
export class NbdClient {
  /** Gives the reason once the connection has ended. Never rejects. */
  readonly ended: Promise<Error>;
  readonly #stream: Duplex;
  readonly #send: ReturnType<typeof sender>;
  readonly #waiting = new Map<number, Waiting>();
  /** Requests that wait for the handshake; undefined after it. */
  #early: (() => void)[] | undefined = [];
  #requests = 0;
  #error: Error | undefined;

  /** @param bytes the least size that the export must have */
  constructor(stream: Duplex, bytes: number) {
    this.#stream = stream.on('error', () => undefined); // the reader sees it
    this.#send = sender(stream);
    this.ended = parse(stream, this.#replies(bytes)).then(
      () => this.close(),
      (error: Error) => this.close(error),
    );
  }

  /** Requests without a reply. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** Replies so far. */
  get answered(): number {
    return this.#requests - this.#waiting.size;
  }

  read(offset: number, length: number): Promise<Buffer> {
    return this.#request(COMMAND.read, offset, length);
  }

  /** Settles when the server has the bytes; they are on its disk after the next flush, or with `isDurable` at once. */
  async write(offset: number, data: Buffer, isDurable = false): Promise<void> {
    await this.#request(isDurable ? FUA_FLAG | COMMAND.write : COMMAND.write, offset, data.length, data);
  }

  /** Settles when all writes that had settled before the call are on the disk. */
  async flush(): Promise<void> {
    await this.#request(COMMAND.flush, 0, 0);
  }

  /** Fails all requests, now and later. @returns the first reason */
  close(error = new Error('the connection was closed')): Error {
    this.#error ??= error;
    this.#stream.destroy();
    for (const { reject } of this.#waiting.values()) reject(this.#error);
    this.#waiting.clear();
    return this.#error;
  }

  #request(command: number, offset: number, length: number, data?: Buffer): Promise<Buffer> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    const cookie = (this.#requests += 1);
    const header = Buffer.allocUnsafe(REQUEST_BYTES);
    header.writeUInt32BE(REQUEST_MAGIC, 0);
    header.writeUInt32BE(command, 4);
    header.writeBigUInt64BE(BigInt(cookie), 8);
    header.writeBigUInt64BE(BigInt(offset), 16);
    header.writeUInt32BE(length, 24);
    if (this.#early === undefined) this.#send(header, data);
    else this.#early.push(() => this.#send(header, data));
    return new Promise((resolve, reject) => {
      this.#waiting.set(cookie, { replyBytes: command === COMMAND.read ? length : 0, resolve, reject });
    });
  }

  *#replies(bytes: number): Parser {
    if (!(yield GREETING.length + 2).subarray(0, -2).equals(GREETING)) throw new Error('it is no NBD server');
    const name = Buffer.from(EXPORT_NAME);
    const option = [OPTION_MAGIC, bigEndian(OPTION_EXPORT_NAME, 4), bigEndian(name.length, 4), name];
    this.#stream.write(Buffer.concat([bigEndian(HANDSHAKE_FLAGS, 4), ...option]));
    const facts = yield 10;
    if (facts.readBigUInt64BE(0) < bytes) throw new Error('its image is too small');
    if ((facts.readUInt16BE(8) & CAN_FLUSH_AND_FUA) !== CAN_FLUSH_AND_FUA) throw new Error('it cannot flush');
    for (const sendNow of this.#early ?? []) sendNow();
    this.#early = undefined;
    for (;;) {
      const reply = yield REPLY_BYTES;
      const cookie = Number(reply.readBigUInt64BE(8));
      const waiting = this.#waiting.get(cookie);
      if (reply.readUInt32BE(0) !== REPLY_MAGIC || waiting === undefined) throw new Error('its reply makes no sense');
      if (reply.readUInt32BE(4) !== 0) throw new DiskError(`its disk answers with error ${reply.readUInt32BE(4)}`);
      waiting.resolve(yield waiting.replyBytes);
      this.#waiting.delete(cookie);
    }
  }
}
