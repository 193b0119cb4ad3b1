import { execFile } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';

const BUILD = join(import.meta.dirname, '../../scripts/build.ts');
const run = promisify(execFile);

void t.test('build.ts makes code that stands without packages: each part loads, and finds its data', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'build-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  await run(process.execPath, [BUILD, join(folder, 'dist')]);

  const parts = ['join', 'store', 'server', 'agent'].map((part) =>
    globSync(join(folder, `dist/src/run-${part}-part-*.js`)),
  );
  const script = `await Promise.all(${JSON.stringify(parts.flat())}.map((file) => import(file))); console.log('loaded');`;
  const { stdout } = await run(process.execPath, ['--input-type=module', '--eval', script]);
  t.equal(stdout, 'loaded\n');
  t.equal(parts.flat().length, 4, 'each part is a file of its own');
  const data = globSync(join(folder, 'dist/src/*.js')).flatMap((file) => {
    const found = readFileSync(file, 'utf8').matchAll(/new URL\("([^"]+)", import\.meta\.url\)/g);
    return [...found].map(([, path = '']) => new URL(path, pathToFileURL(file)));
  });
  t.equal(data.length, 2);
  for (const file of data) t.ok(existsSync(file), `${file.pathname} is there`);
  for (const file of globSync(join(folder, 'dist/src/*.js')))
    t.notMatch(readFileSync(file, 'latin1'), /[\x80-\xff]/, `${file} is ASCII, which takes half the memory`);
  const notices = readFileSync(join(folder, 'dist/NOTICES'), 'utf8');
  for (const name of ['jose', 'js-yaml', '@peculiar/x509', 'kubernetes-models', '@kubernetes/client-node'])
    t.match(notices, new RegExp(`^${name} [0-9.]+ \\((MIT|Apache-2.0)\\)\n\n`, 'm'), `${name}'s licence goes along`);
});
