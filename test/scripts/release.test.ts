import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';

void t.test('release.sh says what it cannot work with, and where it can, before it does anything', (t) => {
  const bin = mkdtempSync(join(tmpdir(), 'bramble-release-'));
  t.teardown(() => rmSync(bin, { recursive: true }));
  writeFileSync(join(bin, 'tar'), '#!/bin/sh\necho "bsdtar 3.7.2 - libarchive 3.7.2"\n', { mode: 0o755 });
  const run = (...args: string[]) =>
    spawnSync('sh', ['scripts/release.sh', ...args], {
      encoding: 'utf8',
      timeout: 20_000,
      env: { ...process.env, PATH: `${bin}:${process.env['PATH']}` },
    });
  const other = run();
  t.equal(other.status, 1);
  t.match(other.stderr, /^release: this takes Debian or Raspberry Pi OS: one of your boards will do\./);
  t.match(run('mips').stderr, /^release: the architecture must be arm64 or x64: got "mips"\n$/);
  t.end();
});

void t.test('setup.sh says what it takes on a machine that it cannot set up', (t) => {
  const bin = mkdtempSync(join(tmpdir(), 'bramble-setup-'));
  t.teardown(() => rmSync(bin, { recursive: true }));
  writeFileSync(join(bin, 'uname'), '#!/bin/sh\necho Darwin arm64\n', { mode: 0o755 });
  const env = { ...process.env, PATH: `${bin}:${process.env['PATH']}` };
  const { status, stderr } = spawnSync('sh', ['scripts/setup.sh', '--build'], { encoding: 'utf8', env });
  t.equal(status, 1);
  t.equal(stderr, 'setup: this takes Linux on x86_64 or arm64 (aarch64): here is Darwin arm64\n');
  t.end();
});
