import t from 'tap';
import { CHUNK_BYTES, chunksOf } from '../../src/apiserver/answer-body.ts';

void t.test('a body in pieces is sent as its whole text would be, in bounded chunks', async (t) => {
  const pieces = ['', '🍓'.repeat(50_000), ...Array.from({ length: 9000 }, (_, i) => `{"größe":${i}},`), ']'];
  const chunks = await Array.fromAsync(chunksOf([...pieces, Buffer.from('!')]));
  t.ok(Buffer.concat(chunks).equals(Buffer.from(`${pieces.join('')}!`)));
  t.ok(chunks.every(({ length }) => length > 0 && length <= CHUNK_BYTES));
});

void t.test('many long bodies together make one chunk per turn of the event loop', async (t) => {
  let turn = 0;
  const count = (): void => {
    turn += 1;
    timer = setImmediate(count);
  };
  let timer = setImmediate(count);
  const turns: number[] = [];
  function* pieces(): Generator<string> {
    for (let i = 0; i < 3; i += 1) {
      yield 'x'.repeat(CHUNK_BYTES);
      turns.push(turn);
    }
  }
  await Promise.all(Array.from({ length: 5 }, async () => Array.fromAsync(chunksOf(pieces()))));
  clearImmediate(timer);
  t.equal(new Set(turns).size, 15);
});
