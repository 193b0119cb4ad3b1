import t from 'tap';
import { Environment } from '../../../src/api/cel/environment.ts';

const compile = (source: string): unknown => new Environment({}).compile(source);

void t.test('long chains are refused before they end the stack', (t) => {
  const chains = `${'('.repeat(200)}1${`${' + 1'.repeat(100)})`.repeat(200)}`;
  for (const source of [`a${'.b'.repeat(20_000)}`, `1${' + 1'.repeat(20_000)}`, `a${'[0]'.repeat(20_000)}`, chains])
    t.throws(() => compile(source), { name: 'CompileError', message: /recursion limit exceeded: 250/ });
  t.doesNotThrow(() => compile(`1${' + 1'.repeat(200)} > 0${' || true'.repeat(5000)}`));
  t.end();
});

void t.test('a type that doubles with each call is refused before it fills the memory', (t) => {
  t.throws(() => compile(`[1]${'.map(x, {x: x})'.repeat(40)}`), { name: 'CompileError', message: /too complex/ });
  t.end();
});

void t.test('a hundred errors are shown, and the others counted', (t) => {
  t.throws(() => compile(`1 ${'$'.repeat(10_000)}`), { message: /\n9900 more errors were truncated$/ });
  t.end();
});
