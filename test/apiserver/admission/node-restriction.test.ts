import t from 'tap';
import { StatusError } from '../../../src/api/status.ts';
import { KINDS } from '../../../src/api/kinds/rows.ts';
import type { AdmissionAttributes } from '../../../src/apiserver/admission/admission.ts';
import { nodeRestriction } from '../../../src/apiserver/admission/node-restriction.ts';
import type { AuthorizationAttributes } from '../../../src/apiserver/authorization/authorizer.ts';

/** With an RBAC that lets nodes ask for tokens for `registry`. */
const plugin = nodeRestriction({
  authorize: ({ verb, resource }: AuthorizationAttributes) =>
    Promise.resolve({
      result: verb === 'request-serviceaccounts-token-audience' && resource === 'registry' ? 'allow' : 'no-opinion',
      reason: '',
    }),
});
const user = { name: 'system:node:w1', uid: '', groups: ['system:nodes'], extra: {} };

/** What becomes of a request of the node w1. */
function outcomeOf(attributes: object): Promise<string> {
  const asked = { operation: 'CREATE', user, ...attributes } as unknown as AdmissionAttributes;
  const round = { isRepeated: false, repeat: () => undefined, memory: new Map() };
  return Promise.resolve(plugin.mutate?.(asked, new AbortController().signal, round)).then(
    () => 'allowed',
    (error: Error) => error.message,
  );
}

/** A kubelet's create of an object of its own name or another's: what a request's path does not show. */
async function create(plural: string, namespace: string, name: string): Promise<string> {
  const kind = KINDS.find((one) => one.plural === plural);
  if (kind === undefined) throw new Error(plural);
  if (!plugin.handles('CREATE', kind, '')) return 'not looked at';
  return outcomeOf({ kind, subresource: '', namespace, name, object: {} });
}

void t.test('NodeRestriction: a node makes Lease and CSINode of its own name only', async (t) => {
  t.equal(await create('leases', 'kube-node-lease', 'w1'), 'allowed');
  t.match(await create('leases', 'kube-node-lease', 'w2'), /can only access node lease with the same name/);
  t.match(await create('leases', 'kube-system', 'w1'), /can only access leases in the "kube-node-lease"/);
  t.equal(await create('csinodes', '', 'w1'), 'allowed');
  t.match(await create('csinodes', '', 'w2'), /can only access CSINode with the same name as the requesting node/);
});

function askForToken(get: (...key: string[]) => Promise<object>, audiences: string[]): Promise<string> {
  return outcomeOf({
    kind: KINDS.find((one) => one.plural === 'serviceaccounts'),
    subresource: 'token',
    namespace: 'default',
    name: 'default',
    object: { spec: { audiences, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'web', uid: 'u' } } },
    registry: { get },
  });
}

// KEP-4412: ServiceAccountNodeAudienceRestriction
void t.test('NodeRestriction: a node gets tokens for whom its pods ask, and for no one else', async (t) => {
  const sources = [
    { serviceAccountToken: { path: 'token' } },
    { serviceAccountToken: { path: 'v', audience: 'vault' } },
  ];
  const pod = { metadata: { uid: 'u' }, spec: { nodeName: 'w1', volumes: [{ name: 'x', projected: { sources } }] } };
  const ask = (...audiences: string[]): Promise<string> => askForToken(async () => pod, audiences);
  t.equal(await ask(), 'allowed');
  t.equal(await ask('vault'), 'allowed');
  t.equal(await ask('registry'), 'allowed', 'by RBAC');
  t.match(await ask('bank'), /audience "bank" not found in pod spec volume, system:node:w1 is not authorized/);
  t.match(await ask('vault', 'bank'), /node may only request 0 or 1 audiences/);
});

void t.test('NodeRestriction: a node gets the tokens that the CSI drivers of a pod ask for', async (t) => {
  const volumes = [
    { name: 'keys', csi: { driver: 'inline' } },
    { name: 'lost', persistentVolumeClaim: { claimName: 'gone' } },
    { name: 'data', ephemeral: {} },
  ];
  const objects: Record<string, object> = {
    'pods/default/web': { metadata: { name: 'web', uid: 'u' }, spec: { nodeName: 'w1', volumes } },
    'persistentvolumeclaims/default/web-data': { spec: { volumeName: 'disk' } },
    'persistentvolumes//disk': { spec: { csi: { driver: 'claimed' } } },
  };
  for (const audience of ['inline', 'claimed', 'unused'])
    objects[`csidrivers.storage.k8s.io//${audience}`] = { spec: { tokenRequests: [{ audience }] } };
  const get = async (...key: string[]) => objects[key.join('/')] ?? Promise.reject(new StatusError('NotFound', ''));
  t.equal(await askForToken(get, ['inline']), 'allowed');
  t.equal(await askForToken(get, ['claimed']), 'allowed');
  t.match(await askForToken(get, ['unused']), /audience "unused" not found in pod spec volume/);
});
