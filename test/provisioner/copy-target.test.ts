import t from 'tap';
import type { Node } from '../../src/api/objects.ts';
import type { Mount } from '../../src/host/mount.ts';
import { missingMount, othersOf } from '../../src/provisioner/copy-target.ts';

function node(name: string, bytes: number, status = 'True'): Node {
  const disk = JSON.stringify({ id: name, path: '/srv/bramble', bytes });
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, annotations: { 'bramble/volume-disk': disk } },
    status: {
      addresses: [{ type: 'InternalIP', address: `at-${name}` }],
      conditions: [{ type: 'Ready', status }],
    },
  };
}

void t.test('othersOf() names boards that are up, the largest disk first, and not oneself', (t) => {
  const all = [node('w1', 10), node('w2', 30), node('w3', 90, 'Unknown'), node('w4', 20), node('w5', 0)];
  t.same(
    othersOf(all, 'w4').map(({ metadata }) => metadata?.name),
    ['w2', 'w1'],
  );
  t.end();
});

void t.test('missingMount() keeps copies for a NAS off the card of the board', (t) => {
  const mount = (path: string): Mount => ({
    path,
    root: '/',
    type: 'nfs4',
    source: 'nas:/',
    isWritable: true,
    options: [],
  });
  t.equal(missingMount([mount('/'), mount('/mnt/nas')], '/mnt/nas/copies'), undefined);
  t.match(missingMount([mount('/'), mount('/mnt/na')], '/mnt/nas/copies'), /nothing is mounted at \/mnt\/nas\/copies/);
  t.end();
});
