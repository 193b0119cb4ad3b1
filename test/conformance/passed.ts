// Keeps the lists of upstream's tests, one file an area, and names each test that had passed and fails now.
//   node test/conformance/passed.ts <report, as JUnit XML>
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NOT_BEYOND } from './beyond.ts';

const entities: Record<string, string> = {
  '&quot;': '"',
  '&#34;': '"',
  '&#39;': "'",
  '&lt;': '<',
  '&gt;': '>',
  '&amp;': '&',
};

interface Result {
  readonly area: string;
  readonly name: string;
  readonly isBeyond: boolean;
  readonly state: 'passed' | 'failed' | 'not run' | `skips itself: ${string}`;
}

/** Without its tags, which change their place from one version to the next. */
function plain(name: string): string {
  return name
    .replaceAll(/\[[^\]]*\]/g, '')
    .replaceAll(/\s+/g, ' ')
    .trim();
}

function unescaped(text: string): string {
  return text.replace(/&[#\w]+;/g, (entity) => entities[entity] ?? entity);
}

function stateOf(status: string | undefined, whySkipped: string | undefined): Result['state'] {
  if (whySkipped !== undefined) return `skips itself: ${plain(unescaped(whySkipped)).replace(/, got .*/, '')}`;
  // A test that the end of the whole run has cut off has neither passed nor failed.
  return status === 'passed' ? status : status === 'failed' || status === 'panicked' ? 'failed' : 'not run';
}

function results(xml: string): Result[] {
  const cases = xml.matchAll(
    /<testcase name="([^"]*)"[^>]* status="([a-z]*)"[^>]*>(?:\s*<skipped message="skipped - ([^"]*)")?/g,
  );
  return Array.from(cases).flatMap(([, escaped = '', status, whySkipped]) => {
    const name = unescaped(escaped);
    const area = /^\[It\] \[(sig-[a-z-]+)\] /.exec(name)?.[1];
    const isBeyond = !new RegExp(NOT_BEYOND).test(name);
    return area === undefined ? [] : [{ area, name: plain(name), isBeyond, state: stateOf(status, whySkipped) }];
  });
}

function readLines(file: string): string[] {
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
}

function writeLines(file: string, lines: readonly string[]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${lines.join('\n')}\n`);
}

function lost({ area, name }: Result): void {
  console.log(`passed before, and fails now: [${area}] ${name}`);
  process.exitCode = 1;
}

/** `passed/` has the names of those that have passed; `LISTS` names another folder. */
function keepPassed(area: string, tests: readonly Result[]): void {
  const file = join(import.meta.dirname, process.env['LISTS'] ?? 'passed', `${area}.txt`);
  const known = new Set(readLines(file).map(plain));
  for (const test of tests)
    if (test.state === 'passed') known.add(test.name);
    else if (known.has(test.name)) lost(test);
  writeLines(file, [...known].toSorted());
  const count = tests.filter(({ state }) => state === 'passed').length;
  console.log(`${area}: ${count} of ${tests.length} passed; ${known.size} on the list`);
}

/** `beyond/` has every test, as `state | name`. A reason that somebody has written as the state stays until the test passes. */
function keepBeyond(area: string, tests: readonly Result[]): void {
  const file = join(import.meta.dirname, 'beyond', `${area}.txt`);
  const states = new Map(
    readLines(file).map((line) => [line.slice(line.indexOf(' | ') + 3), line.slice(0, line.indexOf(' | '))]),
  );
  for (const test of tests) {
    const before = states.get(test.name) ?? 'not run';
    if (before === 'passed' && test.state === 'failed') lost(test);
    states.set(
      test.name,
      test.state === 'passed' || (test.state !== 'not run' && /^(not run|failed|skips)/.test(before))
        ? test.state
        : before,
    );
  }
  writeLines(
    file,
    [...states.keys()].toSorted().map((name) => `${states.get(name)} | ${name}`),
  );
  const count = [...states.values()].filter((state) => state === 'passed').length;
  console.log(`${area} beyond conformance: ${count} of ${states.size} have passed`);
}

const report = process.argv[2];
if (!report) throw new Error('usage: node test/conformance/passed.ts <report, as JUnit XML>');
const all = results(readFileSync(report, 'utf8'));
const isBeyondRun = all.some(({ isBeyond, state }) => isBeyond && state !== 'not run');
for (const [area, tests] of Map.groupBy(all, (one) => one.area)) {
  const listed = tests.filter(({ isBeyond, state }) => !isBeyond && state !== 'not run');
  const beyond = tests.filter(({ isBeyond }) => isBeyond);
  if (listed.length > 0) keepPassed(area, listed);
  if (isBeyondRun && beyond.length > 0) keepBeyond(area, beyond);
}
