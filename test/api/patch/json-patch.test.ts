import t from 'tap';
import { applyJsonPatch } from '../../../src/api/patch/json-patch.ts';

void t.test('applyJsonPatch() copies no more than upstream lets a patch copy', (t) => {
  const doubling = Array.from({ length: 40 }, (_, i) => ({ op: 'copy', from: '/data', path: `/data/c${i}` }));

  // JSONPatchMaxCopyBytes of kube-apiserver; each of these copies doubles the object.
  t.throws(() => applyJsonPatch({ data: { a: 'x'.repeat(1000) } }, doubling), { reason: 'Invalid', code: 422 });
  t.same(applyJsonPatch({ data: { a: 'x' } }, doubling.slice(0, 1)), { data: { a: 'x', c0: { a: 'x' } } });
  t.end();
});

void t.test('applyJsonPatch() ends at the first operation that does not apply', (t) => {
  const patch = [
    { op: 'test', path: '/data/a', value: '2' },
    { op: 'remove', path: '/data/gone' },
  ];

  try {
    applyJsonPatch({ data: { a: '1' } }, patch);
    t.fail('it applied');
  } catch (error) {
    t.match(JSON.stringify(error), 'testing value /data/a failed');
  }
  t.end();
});

void t.test('applyJsonPatch() takes what upstream takes beyond the RFC', (t) => {
  const after = (op: string, path: string, value?: unknown) =>
    applyJsonPatch({ map: { '-1': 0 }, list: [{ a: 1 }, { a: 2 }] }, [{ op, path, value }]) as Record<string, unknown>;

  t.same(after('replace', '/map/new', 1)['map'], { '-1': 0, new: 1 });
  t.throws(() => after('replace', '/gone/new', 1), { code: 422 });
  t.throws(() => after('replace', '/list/2', 1), { code: 422 });
  t.same(after('test', '/map/new', null)['map'], { '-1': 0 });
  t.throws(() => after('test', '/map/new', 1), { code: 422 });
  t.throws(() => after('test', '/gone/new', null), { code: 422 });
  t.same(after('replace', '/list/-1/a', 3)['list'], [{ a: 1 }, { a: 3 }]);
  t.same(after('add', '/list/-1', 3)['list'], [{ a: 1 }, { a: 2 }, 3]);
  t.same(after('remove', '/list/-2')['list'], [{ a: 2 }]);
  t.same(after('remove', '/map/-1')['map'], {});
  t.throws(() => after('add', '/list/-4', 3), { code: 422 });
  t.end();
});
