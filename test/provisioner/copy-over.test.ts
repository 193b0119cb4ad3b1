import t from 'tap';
import { exec } from '../../src/host/exec.ts';
import { firstPass, lastPass } from '../../src/provisioner/copy-over.ts';

const { signal } = new AbortController();
const LIST = `find . -printf '%p %y %m %l %n %T@\\n' | sort; find . -type f -print0 | sort -z | xargs -0 md5sum`;

void t.test('the last pass leaves the same tree, whatever has happened since the first', async (t) => {
  const root = t.testdir({ from: {}, to: {}, outside: { precious: 'kept' } });
  const folders = { from: `${root}/from`, to: `${root}/to` };
  const run = async (where: string, script: string): Promise<string> =>
    (await exec(['sh', '-ec', `cd "$0"; ${script}`, where])).stdout;
  await run(
    folders.from,
    `mkdir -p old/deep folder; echo 1 >old/deep/a; echo 2 >same; echo 3 >gone; echo 4 >'two words'; echo 5 >linked; echo 6 >mode
    echo 7 >rewritten; echo 8 >folder/precious; ln -s ../outside link`,
  );
  await firstPass(folders, signal);
  await run(
    folders.from,
    `mv old new; rm gone link; mkdir link; echo 9 >link/precious; rm -r folder; ln -s ../outside folder; ln linked second
    chmod 600 mode; chmod 750 .; echo more >>'two words'; echo x >"$(printf -- '-new\\nline')"; mkfifo pipe`,
  );
  const inode = await run(folders.to, 'stat -c %i:%z same');
  await lastPass(folders, Date.now() / 1000 + 3600, signal);
  t.equal(await run(folders.to, LIST), await run(folders.from, LIST));
  t.equal(await run(folders.to, 'stat -c %i:%z same'), inode, 'what is unchanged is not copied again');
  t.equal(await run(root, 'cat outside/precious'), 'kept', 'no link is followed');

  await run(folders.from, 'touch -r rewritten ../mark; echo 0 >rewritten; touch -r ../mark rewritten');
  await lastPass(folders, Date.now() / 1000, signal);
  t.equal(
    await run(folders.to, 'cat rewritten'),
    '0\n',
    'a recent change is copied, though size and time are the same',
  );
});
