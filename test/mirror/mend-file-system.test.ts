import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { exec, execAny } from '../../src/host/exec.ts';
import { mendFileSystem } from '../../src/mirror/mend-file-system.ts';

process.env['PATH'] += ':/usr/sbin';

void t.test('a file system is checked only if its superblock asks for that', async (t) => {
  const dir = t.testdir({ files: { note: 'kept' } });
  const image = join(dir, 'image');
  const change = async (request: string) => exec(['debugfs', '-w', '-R', request, image]);
  await exec(['mkfs.ext4', '-q', '-b', '4096', '-d', join(dir, 'files'), image, '16M']);
  await change('feature needs_recovery');
  t.equal(await mendFileSystem(image), undefined, 'an unclean stop is left to the kernel');

  await change('set_super_value state 3');
  await change('set_inode_field note links_count 5');
  t.match(await mendFileSystem(image), { isMended: true }, 'errors that the kernel has noted');
  t.equal((await execAny(['e2fsck', '-fn', image])).code, 0);

  {
    await using file = await open(image, 'r+');
    const { buffer: first } = await file.read(Buffer.alloc(512), 0, 512, 1024);
    await change('feature needs_recovery');
    await file.write(first, 0, 512, 1024);
  }
  t.match(await mendFileSystem(image), { isMended: true, message: /half written/ });
  t.equal((await exec(['debugfs', '-R', 'cat note', image])).stdout, 'kept');

  await writeFile(image, Buffer.alloc(8192), { flag: 'r+' });
  t.match(await mendFileSystem(image), { isMended: false, message: /restore the claim.*Bad magic number/ });
});
