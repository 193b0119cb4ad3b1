import { join } from 'node:path';
import t from 'tap';
import { notices, packagesOf } from '../../scripts/notices.ts';

void t.test('packagesOf() names each package once, also one inside another', (t) => {
  const files = [
    'src/main.ts',
    'node_modules/tslib/tslib.js',
    'node_modules/@a/b/lib/x.js',
    'node_modules/@a/b/lib/y.js',
    'node_modules/@a/b/node_modules/tslib/tslib.js',
  ];
  t.same(packagesOf(files), ['node_modules/@a/b', 'node_modules/@a/b/node_modules/tslib', 'node_modules/tslib']);
  t.end();
});

void t.test('notices() gives name, version and terms, from the README where there is no file', (t) => {
  const folder = t.testdir({
    one: {
      'package.json': '{ "name": "one", "version": "1.2.3", "license": "MIT" }',
      LICENSE: 'Copyright One\n',
      'LICENSE.third-party': 'Copyright Other',
    },
    two: {
      'package.json': '{ "name": "@scope/two", "version": "2.0.0", "license": "BSD-2-Clause" }',
      'README.md': '# two\n\nUse it.\n\n## License\n\nCopyright Two.\nBSD.\n',
    },
  });
  const text = notices([join(folder, 'one'), join(folder, 'two')]);
  t.match(text, /\none 1\.2\.3 \(MIT\)\n\nCopyright One\n\nCopyright Other\n/);
  t.match(text, /\n@scope\/two 2\.0\.0 \(BSD-2-Clause\)\n\nCopyright Two\.\nBSD\.\n/);
  t.notMatch(text, 'Use it');
  t.end();
});

void t.test('notices() refuses a package that says nothing of its licence', (t) => {
  const folder = t.testdir({ 'package.json': '{ "name": "three" }', 'README.md': '# three\n' });
  t.throws(() => notices([folder]), /has no licence/);
  t.end();
});
