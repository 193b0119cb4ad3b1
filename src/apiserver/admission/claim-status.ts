import { type FieldError, forbiddenField, invalidObject } from '../../api/field-error.ts';
import type { ResourceClaim } from '../../api/objects.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import type { UserInfo } from '../authentication/authenticator.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { AdmissionPlugin } from './admission.ts';

const GROUP = 'resource.k8s.io';
/** Upstream asks for the verb of the request. Admission does not see that, so either will do. */
const WRITES = ['update', 'patch'];

type Status = NonNullable<ResourceClaim['status']>;

/** A right that a change of a claim's status takes. One of the verbs is enough. */
interface Right {
  readonly field: string;
  readonly subresource: 'binding' | 'driver';
  readonly verbs: readonly string[];
  readonly namespace: string;
  readonly name: string;
}

/** Keeps a device driver from allocating claims, and from speaking for other drivers or other nodes (KEP-4817). */
export function claimStatusRights(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'ResourceClaimStatusRights',
    handles: (operation, { group, plural }, subresource) =>
      operation === 'UPDATE' && subresource === 'status' && group === GROUP && plural === 'resourceclaims',
    async validate({ object, oldObject, user, namespace, name }, signal) {
      const [now, old] = [(object?.['status'] ?? {}) as Status, (oldObject?.['status'] ?? {}) as Status];
      const errors: FieldError[] = [];
      for (const right of rightsFor(now, old, user, namespace)) {
        if (await has(right, user, authorizer, signal)) continue;
        const what = `resourceclaims/${right.subresource}${right.name === '' ? '' : ` "${right.name}"`}`;
        errors.push(
          forbiddenField(
            right.field,
            `the change is forbidden: User "${user.name}" cannot ${right.verbs[0]} ${what} in API group "${GROUP}"`,
          ),
        );
      }
      if (errors.length > 0) throw invalidObject(`ResourceClaim.${GROUP}`, name, errors);
    },
  };
}

function rightsFor(now: Status, old: Status, user: UserInfo, namespace: string): readonly Right[] {
  const isBoundAlike =
    sameJson(now.allocation, old.allocation) && sameJson(now.reservedFor ?? [], old.reservedFor ?? []);
  const binding: Right = { field: 'status', subresource: 'binding', verbs: WRITES, namespace: '', name: '' };
  // What drivers have said goes with the allocation.
  const devices = now.allocation === undefined ? [] : [...(now.devices ?? []), ...(old.devices ?? [])];
  const of = ({ devices: all = [] }: Status, name: string): object => all.filter(({ driver }) => driver === name);
  const drivers = [...new Set(devices.map(({ driver }) => driver))].filter(
    (name) => !sameJson(of(now, name), of(old, name)),
  );
  const scopes = runsOnNodeOf(user, now) ? ['associated-node', 'arbitrary-node'] : ['arbitrary-node'];
  const verbs = scopes.flatMap((scope) => WRITES.map((verb) => `${scope}:${verb}`));
  return [
    ...(isBoundAlike ? [] : [binding]),
    ...drivers.map((name): Right => ({ field: 'status.devices', subresource: 'driver', verbs, namespace, name })),
  ];
}

/** Whether the user is a pod on the one node that the claim is allocated for. */
function runsOnNodeOf({ name, extra }: UserInfo, { allocation }: Status): boolean {
  const values = extra?.['authentication.kubernetes.io/node-name'];
  const terms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values }] }];
  return (
    name.startsWith('system:serviceaccount:') &&
    values?.length === 1 &&
    sameJson(allocation?.nodeSelector?.nodeSelectorTerms, terms)
  );
}

async function has(
  { verbs, subresource, namespace, name }: Right,
  user: UserInfo,
  authorizer: Authorizer,
  signal: AbortSignal,
): Promise<boolean> {
  const about = { isResourceRequest: true, group: GROUP, version: 'v1', resource: 'resourceclaims', path: '' };
  for (const verb of verbs) {
    const { result } = await authorizer.authorize({ ...about, user, verb, subresource, namespace, name }, signal);
    if (result === 'allow') return true;
  }
  return false;
}
