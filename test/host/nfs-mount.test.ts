import t from 'tap';
import { kernelOptions, nfsSource } from '../../src/host/nfs-mount.ts';

// A real server is mounted in ../card/volumes.ts, whose kernel has an NFS client.
void t.test('kernelOptions() tries the versions of NFS 4, unless one is named (nfs(5))', (t) => {
  const tries = (...options: string[]) => kernelOptions(options, '192.0.2.9').map((one) => one.join(','));
  const all = ['4.2', '4.1', '4.0'].map((version) => `hard,addr=192.0.2.9,vers=${version}`);
  t.same(tries('hard'), all);
  t.same(tries('hard,nfsvers=4'), all);
  t.same(tries('nfsvers=4.1'), ['nfsvers=4.1,addr=192.0.2.9']);
  t.same(tries('vers=4', 'minorversion=1'), ['vers=4,minorversion=1,addr=192.0.2.9']);
  t.same(tries('nolock,vers=3'), ['nolock,vers=3,addr=192.0.2.9']);
  t.end();
});

void t.test('nfsSource() puts an IPv6 address in brackets', (t) => {
  t.equal(nfsSource({ server: 'fd00::1', path: '/films' }), '[fd00::1]:/films');
  t.equal(nfsSource({ server: 'nas', path: '/films' }), 'nas:/films');
  t.end();
});
