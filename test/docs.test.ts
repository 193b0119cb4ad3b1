import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import t from 'tap';

const ROOT = join(import.meta.dirname, '..');
const PAGES = globSync(['*.md', '{ansible,bench,docs,examples,src,test}/**/*.md'], { cwd: ROOT });
/** CONTRIBUTING.md explains the rules for names with these. */
const EXAMPLES = new Set(['types.ts', 'index.ts', 'src/a/b.ts', 'test/a/b.test.ts']);

/** The page without its blocks of code. */
function prose(page: string): string {
  return readFileSync(join(ROOT, page), 'utf8').replaceAll(/^ *```[^]*?^ *```/gm, '');
}

function found(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, first = '']) => first);
}

/** The anchors of the page's headings, as GitHub makes them. */
function anchors(page: string): string[] {
  return found(prose(page), /^#+ (.*)$/gm).map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function leadsSomewhere(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const target = path === '' ? page : join(dirname(page), path);
  if (!existsSync(join(ROOT, target))) return false;
  return anchor === undefined || !target.endsWith('.md') || anchors(target).includes(anchor);
}

await t.test('each relative link leads to a file, and to a heading in it', async (t) => {
  t.ok(PAGES.includes('docs/operate.md'));
  const broken = PAGES.flatMap((page) =>
    found(prose(page), /\]\((?![a-z]+:)([^)\s]+)\)/g)
      .filter((link) => !leadsSomewhere(page, link))
      .map((link) => `${page}: ${link}`),
  );
  t.same(broken, []);
});

await t.test('each source file that a page names exists', async (t) => {
  const files = globSync(['*.ts', '{ansible,bench,examples,scripts,src,test}/**/*.{ts,tsx,sh}'], { cwd: ROOT });
  // Pages leave out the folders that the reader is in already.
  const exists = (page: string, name: string): boolean =>
    existsSync(join(ROOT, dirname(page), name)) || files.some((file) => `/${file}`.endsWith(`/${name}`));
  const missing = PAGES.flatMap((page) =>
    found(prose(page), /`(?:node |sh )?([\w./]*\w[\w./-]*\.(?:tsx?|sh))[` ]/g)
      .filter((name) => !name.startsWith('/') && !EXAMPLES.has(name) && !exists(page, name))
      .map((name) => `${page}: ${name}`),
  );
  t.same(missing, []);
});
