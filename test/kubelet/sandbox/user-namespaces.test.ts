import { rm } from 'node:fs/promises';
import t from 'tap';
import { podDir } from '../../../src/kubelet/kubelet-paths.ts';
import { UserNamespaces } from '../../../src/kubelet/sandbox/user-namespaces.ts';

void t.test('UserNamespaces gives each pod a range of its own, until its folder is gone', async (t) => {
  const paths = { rootDir: t.testdir(), podLogsDir: '', containerLogsDir: '' };
  const afterStart = async (...pods: string[]) => {
    const namespaces = new UserNamespaces(paths);
    const found = await Promise.all(pods.map(async (pod) => namespaces.of(pod)));
    return found.map(({ uids: [range] }) => ((range?.hostId ?? 0) - 0x7000_0000) / 65_536);
  };
  t.same(await afterStart('a', 'b', 'a', 'c'), [0, 1, 0, 2]);
  await rm(podDir(paths, 'b'), { recursive: true });
  t.same(await afterStart('d', 'e', 'c'), [1, 3, 2]);
});
