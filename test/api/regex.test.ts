import t from 'tap';
import { RE2JS } from 're2js';
import { compileRegex } from '../../src/api/regex.ts';

const CASES: readonly (readonly [pattern: string, matching: string, other: string])[] = [
  ['^[a-z]{1,3}$', 'abc', 'abcd'],
  ['(?i)^abc$', 'ABC', 'abd'],
  ['^((?i)jan|feb)x$', 'FEBx', 'febX'],
  ['^(?i:a[b-d])e$', 'ACe', 'acE'],
  ['^[[:alpha:]]+\\z', 'Az', 'a1'],
  ['^[\\p{Greek}_]\\pL$', 'λé', 'l1'],
  ['^(?P<word>\\w+)$', 'a_1', 'a-1'],
  ['^[^]a]$', 'b', ']'],
  ['^\\Qa.b\\E$', 'a.b', 'axb'],
  ['^a{,2}$', 'a{,2}', 'aa'],
];

void t.test('compileRegex() reads patterns as Go does', (t) => {
  for (const [pattern, matching, other] of CASES) {
    t.ok(compileRegex(pattern).test(matching), `${pattern} matches ${matching}`);
    t.notOk(compileRegex(pattern).test(other), `${pattern} does not match ${other}`);
  }
  t.end();
});

void t.test('compileRegex() refuses what Go refuses, in its words', (t) => {
  const refused = (pattern: string, message: string): void => {
    t.throws(() => compileRegex(pattern), { message: `error parsing regexp: ${message}` });
  };
  refused('(', 'missing closing ): `(`');
  refused('(?!x)', 'invalid or unsupported Perl syntax: `(?!`');
  refused('a{1001}', 'invalid repeat count: `{1001}`');
  refused('(a)\\1', 'invalid escape sequence: `\\1`');
  t.end();
});

void t.test('patterns that make other engines backtrack without end get their verdict', (t) => {
  t.equal(compileRegex('^(\\pL+)+$').test(`${'a'.repeat(60)}!`), false);
  t.equal(compileRegex('^([a-z0-9]{1,63}\\.?)+$').test('photosofourholidays.atthebalticsea.example.org/'), false);
  t.equal(compileRegex('^[A-Za-z0-9+/]*=*$').test('A'.repeat(1 << 20)), true, 'a long text is within the budget');
  t.end();
});

void t.test('all matches of one synchronous run share a budget, which the next run has anew', async (t) => {
  await Promise.resolve();
  const costly = compileRegex('[ab]*a[ab]{900}c');
  const message = 'regular expressions exceed their cost budget';
  t.throws(() => Array.from({ length: 1000 }, () => costly.test('a'.repeat(900))), { message });
  await Promise.resolve();
  t.equal(costly.test('a'.repeat(900)), false);
  t.throws(() => compileRegex('a*b|a').matches('a'.repeat(100_000)), { message }, 'finding all is quadratic');
  await Promise.resolve();
  t.throws(() => Array.from({ length: 5000 }, (_, i) => compileRegex(`${i}x{1000}`)), { message }, 'compiling counts');
});

void t.test('a short pattern that would compile to a huge program is refused', (t) => {
  for (const pattern of ['x{1000}'.repeat(100), `(${'abc'.repeat(100)}){1000}`, `(?i)${'[b-\\x{1e000}]'.repeat(9)}`])
    t.throws(() => compileRegex(pattern), { message: 'error parsing regexp: expression too large' });
  t.end();
});

void t.test('the machine finds what RE2JS finds', (t) => {
  const atoms = ['a', 'b*', '(a|ab)', '(?:b|)+?', '.', '\\b', '^', '$', '(?m:^)', '[^a]{1,2}', '(?i:A)?', '😀', '\\B'];
  const texts = ['', 'ab', 'abab\nab', 'b😀a bb', 'aab'];
  const differing = [];
  for (const pattern of atoms.flatMap((a) => atoms.flatMap((b) => [a + b, `${a}|${b}`])))
    for (const text of texts) {
      const matcher = RE2JS.compile(pattern).matcher(text);
      const expected = matcher.find() ? matcher.group() : undefined;
      const regex = compileRegex(pattern);
      if (regex.matches(text, 1)[0] !== expected || regex.test(text) !== (expected !== undefined))
        differing.push([pattern, text]);
    }
  t.same(differing, []);
  t.same(compileRegex('a*').matches('baaac'), ['', 'aaa', ''], 'and all matches as Go does');
  t.end();
});
