import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { byteLengthOf, CHUNK_BYTES, chunksOf, gzipped } from '../../src/apiserver/answer-body.ts';

void t.test('a body in pieces is sent as its whole text would be, in bounded chunks', async (t) => {
  const pieces = ['', '🍓'.repeat(50_000), ...Array.from({ length: 9000 }, (_, i) => `{"größe":${i}},`), ']'];
  const whole = Buffer.from(pieces.join(''));
  const chunks = [...chunksOf(pieces)];
  t.equal(byteLengthOf(pieces), whole.length);
  t.ok(Buffer.concat(chunks).equals(whole));
  t.ok(chunks.every(({ length }) => length > 0 && length <= CHUNK_BYTES));
  t.ok(gunzipSync(await gzipped(pieces)).equals(whole));
});
