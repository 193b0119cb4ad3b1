import { badRequest } from '../../api/status.ts';
import type { AuthorizationAttributes, Authorizer } from '../authorization/authorizer.ts';
import { forbiddenRequest } from '../authorization/forbidden-text.ts';
import type { UserInfo } from './authenticator.ts';
import { readIdentity } from './identity-headers.ts';

const SERVICE_ACCOUNT = /^system:serviceaccount:([^:]+):([^:]+)$/;

/**
 * The user whom an Impersonate-User header names, when the real one may impersonate it (apiserver endpoints/filters
 * impersonation.go); null when there is no such header.
 * @throws StatusError Forbidden; BadRequest when groups come without a user
 */
export async function impersonate(
  user: UserInfo,
  rawHeaders: readonly string[],
  authorizer: Authorizer,
  signal: AbortSignal,
): Promise<UserInfo | null> {
  const wanted = readWanted(rawHeaders);
  if (wanted === null) return null;
  for (const attributes of impersonationRequests(user, wanted)) {
    const { result, reason } = await authorizer.authorize(attributes, signal);
    if (result !== 'allow') throw forbiddenRequest(attributes, reason);
  }
  return { ...wanted, groups: groupsOf(wanted) };
}

function readWanted(rawHeaders: readonly string[]): UserInfo | null {
  if (!rawHeaders.some((text) => /^impersonate-/i.test(text))) return null;
  const wanted = readIdentity(rawHeaders, 'impersonate-');
  const { name, uid, groups, extra } = wanted;
  if (name !== '') return wanted;
  if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0)
    throw badRequest(`requested ${JSON.stringify({ groups, uid, extra })} without impersonating a user name`);
  return null;
}

/** What `user` must be allowed in order to pass for another. */
export function* impersonationRequests(user: UserInfo, wanted: UserInfo): Generator<AuthorizationAttributes> {
  const base = {
    user,
    verb: 'impersonate',
    isResourceRequest: true,
    group: '',
    version: 'v1',
    subresource: '',
    namespace: '',
    path: '',
  };
  const [, namespace, account] = SERVICE_ACCOUNT.exec(wanted.name) ?? [];
  if (namespace !== undefined && account !== undefined)
    yield { ...base, resource: 'serviceaccounts', namespace, name: account };
  else yield { ...base, resource: 'users', name: wanted.name };
  for (const group of wanted.groups) yield { ...base, resource: 'groups', name: group };
  const own = { ...base, group: 'authentication.k8s.io' };
  if (wanted.uid !== '') yield { ...own, resource: 'uids', name: wanted.uid };
  for (const [key, values] of Object.entries(wanted.extra)) {
    for (const value of values) yield { ...own, resource: 'userextras', subresource: key, name: value };
  }
}

function groupsOf({ name, groups }: UserInfo): readonly string[] {
  const [, namespace] = SERVICE_ACCOUNT.exec(name) ?? [];
  const own =
    namespace !== undefined && groups.length === 0
      ? ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
      : groups;
  const rest = name === 'system:anonymous' ? 'system:unauthenticated' : 'system:authenticated';
  return own.includes(rest) ? own : [...own, rest];
}
