import type { Duplex } from 'node:stream';
import {
  bigEndian,
  CAN_FLUSH,
  COMMAND,
  GREETING,
  HANDSHAKE_FLAGS,
  OPTION_EXPORT_NAME,
  parse,
  type Parser,
  PAYLOAD_BYTES_MAX,
  REPLY_BYTES,
  REPLY_MAGIC,
  REQUEST_BYTES,
  REQUEST_MAGIC,
  sender,
} from './nbd-wire.ts';

/** Takes the writes of the quorum's second leg. The storage daemon acknowledges nothing before these have settled. */
export interface Leg {
  write(offset: number, data: Buffer): Promise<void>;
  flush(): Promise<void>;
}

export interface ReadableLeg extends Leg {
  read(offset: number, length: number): Promise<Buffer>;
}

const OPTION_REPLY_MAGIC = Buffer.from('0003e889045565a9', 'hex');
const UNSUPPORTED = 2 ** 31 + 1;
const OPTION_BYTES_MAX = 4096;
const EIO = 5;

/** Serves a leg to the board's own storage daemon, until that hangs up. It reads only what the first leg could not. */
export async function serveLeg(stream: Duplex, bytes: number, leg: ReadableLeg): Promise<void> {
  return parse(stream, requests(stream, bytes, leg));
}

function* requests(stream: Duplex, bytes: number, leg: ReadableLeg): Parser {
  const send = sender(stream);
  yield* negotiate(stream);
  stream.write(Buffer.concat([bigEndian(bytes, 8), bigEndian(CAN_FLUSH, 2)]));
  for (;;) {
    const request = yield REQUEST_BYTES;
    const [command, length] = [request.readUInt16BE(6), request.readUInt32BE(24)];
    if (request.readUInt32BE(0) !== REQUEST_MAGIC || length > PAYLOAD_BYTES_MAX)
      throw new Error('it is no NBD request');
    if (command === COMMAND.disconnect) return void stream.end();
    const offset = Number(request.readBigUInt64BE(16));
    const reply = (error: number, data: Buffer | void): void => {
      const header = Buffer.allocUnsafe(REPLY_BYTES);
      header.writeUInt32BE(REPLY_MAGIC, 0);
      header.writeUInt32BE(error, 4);
      request.copy(header, 8, 8, 16); // the cookie
      send(header, data);
    };
    const answer = (work: Promise<Buffer | void>): void => void work.then(reply.bind(null, 0), () => reply(EIO));
    if (command === COMMAND.write) answer(leg.write(offset, yield length));
    else if (command === COMMAND.read) answer(leg.read(offset, length));
    else if (command === COMMAND.flush) answer(leg.flush());
    else reply(EIO);
  }
}

/** Declines every option, upon which a client asks for the export in the oldest way. */
function* negotiate(stream: Duplex): Parser {
  stream.write(Buffer.concat([GREETING, bigEndian(HANDSHAKE_FLAGS, 2)]));
  if ((yield 4).readUInt32BE() !== HANDSHAKE_FLAGS) throw new Error('the NBD client is too old');
  for (;;) {
    const header = yield 16;
    const [option, length] = [header.readUInt32BE(8), header.readUInt32BE(12)];
    if (length > OPTION_BYTES_MAX) throw new Error('the NBD option is too long');
    yield length;
    if (option === OPTION_EXPORT_NAME) return;
    stream.write(Buffer.concat([OPTION_REPLY_MAGIC, bigEndian(option, 4), bigEndian(UNSUPPORTED, 4), bigEndian(0, 4)]));
  }
}
