import t from 'tap';
import { Empty } from './empty.ts';

void t.test('Empty fits a list or an object without members, and nothing else', (t) => {
  for (const found of [[], {}]) t.match({ found }, { found: Empty });
  for (const found of [[0], { a: 0 }, '', 0, null, undefined]) t.notMatch({ found }, { found: Empty });
  t.end();
});
