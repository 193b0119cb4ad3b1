import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { writeControlKeys } from '../../../src/bootstrap/authorities.ts';
import { loadBoardConfig } from '../../../src/bootstrap/board-config.ts';
import { boardFiles } from '../../../src/bootstrap/board-files.ts';
import { createToken, formatToken } from '../../../src/bootstrap/token.ts';
import { createKey, createSigningRequest, publicKeyHash, readCertificate } from '../../../src/pki/pki.ts';
import { readRelease, releaseFolder } from '../../../src/shelf/lifecycle/release.ts';
import { FIRST, makeRelease, startTestBoard, TOKEN } from './test-board.ts';

t.setTimeout(180_000);
const LONG = { timeout: 120_000 };
const folder = t.testdir({});

void t.test('a file that is no whole release is refused in one line', async (t) => {
  const whole = readFileSync(makeRelease(folder, '0.3.1'));
  writeFileSync(join(folder, 'cut'), whole.subarray(0, -4));
  writeFileSync(join(folder, 'page'), '<html>not found</html>');
  await t.rejects(readRelease(join(folder, 'cut')), /cut is cut short or damaged/);
  await t.rejects(readRelease(join(folder, 'page')), /page is no release of Bramble/);
  await t.rejects(readRelease(join(folder, 'none')), /there is no file/);
  const stage = join(folder, `0.3.1-${process.arch}`);
  writeFileSync(join(stage, 'package.json'), '{ "name": "bramble", "version": "0.1.0" }');
  execFileSync('tar', ['-C', stage, '-czf', join(folder, 'old'), '.']);
  await t.rejects(readRelease(join(folder, 'old')), /older than 0.3.0/);
});

void t.test('only a certificate with the right gives orders', LONG, async (t) => {
  const board = await startTestBoard(t);
  const reader = await board.linkAs('reader');
  t.match(await reader.logs('agent', 5), /it broke/);
  await t.rejects(reader.logs('../ssh', 5), /there is no part/);
  await t.rejects(reader.state(), /Forbidden .*verb=get, resource=nodes, subresource\(s\)=\[upgrade\]/);
  await t.rejects(reader.begin({ id: 'a', seconds: 60 }), /Forbidden .*verb=create/);
  await t.rejects(reader.power('reboot'), /Forbidden/);
  await t.rejects(reader.doctor(true), /Forbidden/);
  await t.rejects((await board.linkAs('kube-apiserver-kubelet-client')).logs(undefined, 5), /Forbidden/);
  await t.rejects((await board.linkAs('admin', 'foreign')).state(), /w1 does not answer/);
  t.notMatch(JSON.stringify(await board.admin.state()), TOKEN);
});

void t.test('a trial is undone by its timer or by the next start, and stays once it is confirmed', LONG, async (t) => {
  const board = await startTestBoard(t);
  const { admin, root } = board;
  const release = await readRelease(makeRelease(folder, '0.4.0'));
  const change = { folder: releaseFolder(release.sha256), config: 'name: w1\nrole: worker\ninterface: eth9\n' };
  const path = join(root, 'etc/bramble/config.yaml');
  const before = readFileSync(path, 'utf8');
  await t.rejects(admin.begin({ ...change, id: 'a', seconds: 60 }), /that release is not on the board/);
  await admin.upload(release);
  await t.rejects(admin.begin({ config: 'role: control\n', id: 'a', seconds: 60 }), /name and role cannot change/);
  await t.rejects(admin.begin({ config: 'role: worker\nnew: 1\n', id: 'a', seconds: 60 }), /no setting 'new'/);

  for (const [id, step, why] of [
    ['a', ['back', 'too late'], 'too late'],
    ['b', ['boot'], 'the board lost power or restarted during the trial'],
  ] as const) {
    await admin.begin({ ...change, id, seconds: 60 });
    await t.rejects(admin.confirm(id, true), /the trial has ended/, 'not before the switch');
    board.trial('switch');
    await t.rejects(admin.begin({ id: 'x', seconds: 60 }), /another change is on trial/);
    t.equal((await admin.state()).release.version, '0.4.0');
    t.equal(readFileSync(path, 'utf8'), `${change.config}token: "${TOKEN}"\n`);
    board.trial(...step);
    const { release: runs, trial, undone, previous } = await admin.state();
    t.same(
      [runs.folder, trial, previous, undone],
      [
        FIRST,
        undefined,
        undefined,
        { id, why, errors: ['Error: it broke', 'bramble-agent.service: Main process exited, status=1'] },
      ],
    );
    t.same([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], [before, 0o600]);
    await t.rejects(admin.confirm(id, true), /the trial has ended/);
  }
  t.match(readFileSync(join(root, 'bin/calls'), 'utf8'), /--on-active=60 .*trial\.sh back [^]*trial\.sh switch/);

  await admin.begin({ ...change, id: 'c', seconds: 60 });
  board.trial('switch');
  await admin.confirm('c', true);
  board.trial('back');
  const { release: runs, previous } = await admin.state();
  t.same([runs.version, previous?.folder], ['0.4.0', FIRST]);
});

void t.test(
  'a board with releaseKeys unpacks only what one of them has signed, whole and for its kind',
  LONG,
  async (t) => {
    const keys = ['owner', 'stranger'].map((name) => join(folder, name));
    for (const key of keys) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    const [owner = '', stranger = ''] = keys;
    const { admin, root } = await startTestBoard(
      t,
      `releaseKeys: ["${readFileSync(`${owner}.pub`, 'utf8').trim()}"]\n`,
    );
    const signed = async (path: string, key: string, purpose = 'bramble-release'): ReturnType<typeof readRelease> => {
      const options = { input: readFileSync(path), stdio: 'pipe' } as const;
      writeFileSync(`${path}.sig`, execFileSync('ssh-keygen', ['-Y', 'sign', '-n', purpose, '-f', key], options));
      return readRelease(path);
    };
    const path = makeRelease(folder, '0.5.0');
    await t.rejects(admin.upload(await readRelease(path)), /has no signature/);
    await t.rejects(admin.upload(await signed(path, stranger)), /by none of releaseKeys/);
    await t.rejects(admin.upload(await signed(path, owner, 'git')), /by none of releaseKeys/);
    await t.rejects(admin.upload(await signed(makeRelease(folder, '0.5.0', 'mips'), owner)), /is not for/);
    const good = await signed(path, owner);
    await t.rejects(admin.upload({ ...good, sha256: 'f'.repeat(64) }), /damaged on its way/);
    t.same(readdirSync(join(root, 'opt')), ['bramble', FIRST]);

    await admin.upload(good);
    const later = await signed(makeRelease(folder, '0.6.0'), owner);
    await admin.upload(later);
    t.same(readdirSync(join(root, 'opt')), ['bramble', FIRST, releaseFolder(later.sha256)], 'two releases at most');
  },
);

void t.test(
  'a trial that loses power before any of its renames or flushes leaves old or new whole',
  LONG,
  async (t) => {
    const board = await startTestBoard(t);
    const { admin, root } = board;
    const release = await readRelease(makeRelease(folder, '0.7.0'));
    await admin.upload(release);
    // Ends the script at the call that `plug` counts down to.
    const counting = `#!/bin/sh
read -r left <${root}/plug; echo $((left - 1)) >${root}/plug; [ "$left" != 0 ] || exit 9
[ "\${0##*/}" = sync ] || exec /bin/mv "$@"`;
    for (const name of ['mv', 'sync']) writeFileSync(join(root, 'bin', name), counting, { mode: 0o755 });
    const runs = (): string =>
      `${readlinkSync(join(root, 'opt/bramble'))} ${readFileSync(join(root, 'etc/bramble/config.yaml'), 'utf8')}`;
    const change = { folder: releaseFolder(release.sha256), config: 'name: w1\nrole: worker\npage: false\n' };
    const [old, fresh] = [runs(), `${join(root, 'opt', change.folder)} ${change.config}token: "${TOKEN}"\n`];
    let step = 0;
    for (; runs() === old; step += 1) {
      writeFileSync(join(root, 'plug'), `${step}\n`);
      await admin
        .begin({ ...change, id: 'a', seconds: 60 })
        .then(() => board.trial('switch'))
        .then(async () => admin.confirm('a', true))
        .catch(() => undefined);
      writeFileSync(join(root, 'plug'), '-1\n');
      board.trial('boot');
    }
    t.same([runs(), step > 8], [fresh, true]);
  },
);

void t.test(
  "a control board renews the caller's own certificate alone; a worker is promoted by its cluster's token",
  LONG,
  async (t) => {
    const { admin, root, authority } = await startTestBoard(t);
    const files = boardFiles(root);
    const request = async (commonName: string) =>
      createSigningRequest(await createKey(), { commonName, organizations: ['system:masters'] });
    await t.rejects(admin.renew(await request('admin')), /only a control board/);
    const keys = { cluster: authority, store: authority, frontProxy: authority, serviceAccountKey: await createKey() };
    await writeControlKeys(files, keys);
    await t.rejects(admin.renew(await request('ann')), /the caller's own user/);
    await t.rejects(admin.renew('text'), /no signing request/);
    t.ok(
      readCertificate(await admin.renew(await request('admin'))).notAfterMs < Date.now() + 7_200_000,
      'for no longer than the one shown',
    );

    await t.rejects(admin.promote(TOKEN), /no token of this cluster/);
    const token = createToken(publicKeyHash(authority.certPem));
    await admin.promote(formatToken(token));
    const { role, taints, token: kept } = await loadBoardConfig(files.config);
    t.same([role, taints, kept], ['control', [], token]);
  },
);
