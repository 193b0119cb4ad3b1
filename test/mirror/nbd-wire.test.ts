import { PassThrough } from 'node:stream';
import t from 'tap';
import { parse, type Parser, sender } from '../../src/mirror/nbd-wire.ts';

/** Reads messages of a four-byte length and so many bytes. */
function* messages(count: number, into: Buffer[]): Parser {
  while (into.length < count) into.push(yield (yield 4).readUInt32BE());
}

void t.test('messages arrive whole and in order, wherever the stream is cut', async (t) => {
  const payloads = [0, 1, 4096, 300_000, 7, 0].map((length) => Buffer.alloc(length, `message ${length}`));
  for (const cut of [3, 4, 4099, 2 ** 20]) {
    const [sent, received, found] = [new PassThrough(), new PassThrough(), [] as Buffer[]];
    sent.on('data', (chunk: Buffer) => {
      const step = chunk.length > 5000 ? Math.max(cut, 1001) : cut;
      for (let at = 0; at < chunk.length; at += step) received.write(chunk.subarray(at, at + step));
    });
    const send = sender(sent);
    for (const payload of payloads) send(Buffer.from(payload.length.toString(16).padStart(8, '0'), 'hex'), payload);
    await parse(received, messages(payloads.length, found));
    t.ok(
      payloads.every((payload, index) => found[index]?.equals(payload)),
      `cut each ${cut} bytes`,
    );
  }
});

void t.test('a stream that ends inside a message is an error', async (t) => {
  const stream = new PassThrough().end(Buffer.from([0, 0, 0, 2, 1]));
  await t.rejects(parse(stream, messages(1, [])), /closed/);
});
