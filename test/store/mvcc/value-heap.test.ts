import { randomBytes, randomUUID } from 'node:crypto';
import t from 'tap';
import { ValueHeap, valueBytes } from '../../../src/store/mvcc/value-heap.ts';

void t.test('ValueHeap says which values lie among dead ones, but for those of the slab that is being filled', (t) => {
  const heap = new ValueHeap();
  const firstBytes = randomBytes(1024);
  const values = Array.from({ length: 1500 }, (_, i) => heap.store('key', i === 0 ? firstBytes : randomBytes(1024)));
  const [first, last] = [values[0], values.at(-1)];
  if (first === undefined || last === undefined) throw new Error('nothing was stored');

  t.not(first.slab, last.slab);
  t.equal(heap.isInSparseSlab(first), false);
  for (const value of values.slice(1, 600)) heap.release(value);
  t.equal(heap.isInSparseSlab(first), true);
  t.equal(heap.isInSparseSlab(last), false);
  t.ok(valueBytes(first).equals(firstBytes));
  t.end();
});

void t.test(
  'ValueHeap keeps a tenth of objects that are alike, however kinds take turns, and moves them whole',
  (t) => {
    const heap = new ValueHeap();
    const specs = [randomBytes(1000), randomBytes(1000), randomBytes(1000)].map((bytes) => bytes.toString('hex'));
    const texts = Array.from({ length: 900 }, (_, i) => JSON.stringify({ uid: randomUUID(), spec: specs[i % 3] }));
    const values = texts.map((text, i) => heap.store(`/registry/kind${i % 3}/home/${i}`, Buffer.from(text)));

    const patterns = [...new Set(values.map(({ pattern }) => pattern))];
    const sizes = [...values.map(({ keptBytes }) => keptBytes), ...patterns.map((pattern) => pattern?.length ?? 0)];
    t.ok(sizes.reduce((sum, size) => sum + size) < texts.join('').length / 10);
    t.same(
      values.map((value) => valueBytes(heap.move(value)).toString()),
      texts,
    );
    t.end();
  },
);
