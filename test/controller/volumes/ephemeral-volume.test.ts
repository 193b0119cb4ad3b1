import t from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { ephemeralClaims } from '../../../src/controller/volumes/ephemeral-volume.ts';

void t.test('ephemeralClaims() are named after pod and volume, and go with the pod', (t) => {
  const volumeClaimTemplate = { metadata: { labels: { a: 'b' } }, spec: { accessModes: ['ReadWriteOnce' as const] } };
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'ns', name: 'web', uid: 'u' },
    spec: { containers: [], volumes: [{ name: 'scratch', ephemeral: { volumeClaimTemplate } }, { name: 'other' }] },
  };
  const [claim, ...others] = ephemeralClaims(pod);
  t.same(others, []);
  t.match(claim, {
    metadata: { name: 'web-scratch', labels: { a: 'b' }, ownerReferences: [{ uid: 'u', controller: true }] },
  });
  t.same(ephemeralClaims({ ...pod, status: { phase: 'Succeeded' } }), []);
  t.end();
});
