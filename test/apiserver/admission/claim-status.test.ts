import t from 'tap';
import type { AdmissionAttributes } from '../../../src/apiserver/admission/admission.ts';
import { claimStatusRights } from '../../../src/apiserver/admission/claim-status.ts';

const { signal } = new AbortController();
const matchFields = [{ key: 'metadata.name', operator: 'In', values: ['w1'] }];
const allocation = { nodeSelector: { nodeSelectorTerms: [{ matchFields }] } };
const said = (driver: string): object => ({ allocation, devices: [{ driver, pool: 'p', device: 'd' }] });

/** A driver's pod on a node changes a claim's status. It may speak for `cam` on its own node. */
async function change(node: string, old: object, now: object): Promise<void> {
  const plugin = claimStatusRights({
    authorize: async ({ verb, subresource, name }) => ({
      result: `${verb} ${subresource} ${name}` === 'associated-node:patch driver cam' ? 'allow' : 'no-opinion',
      reason: '',
    }),
  });
  const user = { name: 'system:serviceaccount:a:b', extra: { 'authentication.kubernetes.io/node-name': [node] } };
  const attributes = { user, namespace: 'a', name: 'c', object: { status: now }, oldObject: { status: old } };
  return plugin.validate?.(attributes as unknown as AdmissionAttributes, signal);
}

void t.test('a driver speaks for its own devices on its own node, and allocates nothing', async (t) => {
  await t.resolves(change('w1', { allocation }, said('cam')));
  await t.rejects(
    change('w2', { allocation }, said('cam')),
    /cannot arbitrary-node:update resourceclaims\/driver "cam"/,
  );
  await t.rejects(change('w1', said('mic'), { allocation }), /resourceclaims\/driver "mic"/);
  await t.rejects(change('w1', {}, { allocation }), /cannot update resourceclaims\/binding/);
});
