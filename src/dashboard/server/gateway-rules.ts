import { StatusError } from '../../api/status.ts';
import type { Caller } from '../../client/delegated/authenticator.ts';
import { LIST_PATHS } from '../../shelf/status/shelf.ts';

const NAME = '[a-z0-9][a-z0-9.-]*';
const PATH = new RegExp(
  `^/(?:api|apis/${NAME})/${NAME}(?:/namespaces/${NAME})?/([a-z]+)(?:/${NAME}(/[a-z]+)?)?(?:\\?|$)`,
);

/** Everything that the page asks of the API. No proxy is among it, so no pod's content is ever served from the page's origin. */
const USED = new Set([
  ...Object.values(LIST_PATHS).map((path) => `GET ${resourceOf(path)}`),
  'GET pods/log',
  'POST selfsubjectaccessreviews',
  'PATCH deployments',
  'PATCH statefulsets',
  'PATCH daemonsets',
  'PATCH deployments/scale',
  'PATCH statefulsets/scale',
  'UPGRADE pods/exec',
  'UPGRADE nodes/console',
]);

/** Text that a header carries unchanged. Other characters would be cut to a byte, which could spell another user's name. */
const PLAIN = /^[!-~](?:[ -~]*[!-~])?$/;

/** @param method `UPGRADE` for a WebSocket @throws StatusError Forbidden */
export function requireUsedByPage(method: string, path: string): void {
  if (!USED.has(`${method} ${resourceOf(path)}`))
    throw new StatusError('Forbidden', 'the page does not pass this request on: use the API at port 6443');
}

/**
 * The headers by which a front proxy names its user. Groups and extras that no header can carry are left out.
 * @throws StatusError Forbidden for a name that no header can carry
 */
export function identityHeaders({ username, uid, groups, extra }: Caller): Record<string, string | string[]> {
  if (!PLAIN.test(username)) throw new StatusError('Forbidden', 'The page takes only user names in ASCII.');
  const plain = (values: readonly string[]): string[] => values.filter((value) => PLAIN.test(value));
  const extras = Object.entries(extra).map(([key, all]) => [`x-remote-extra-${encodeURIComponent(key)}`, plain(all)]);
  return {
    'x-remote-user': username,
    'x-remote-uid': plain([uid]),
    'x-remote-group': plain(groups),
    ...(Object.fromEntries(extras) as Record<string, string[]>),
  };
}

/** `pods` or `pods/log`; empty for a path of any other form. */
function resourceOf(path: string): string {
  const [, resource = '', subresource = ''] = PATH.exec(path) ?? [];
  return resource + subresource;
}
