import { type ClientIdentity, readClientTls } from './board-request.ts';
import type { Target } from './copy-target.ts';
import { answerFromFolder, type RestExchange } from './rest-folder.ts';
import { s3Relay } from './s3-relay.ts';
import { passOn, pick, send } from './relay-request.ts';

/** Answers a board's requests from one repository. */
export type Relay = (exchange: RestExchange) => Promise<void>;

/** A relay for boards, folders, REST servers and S3; undefined for the other kinds of place that restic knows. */
export async function relayTo(target: Target, identity: ClientIdentity): Promise<Relay | undefined> {
  const { url, environment, isOnShelf } = target;
  if (url.startsWith('/')) return async (exchange) => answerFromFolder(exchange, url);
  if (url.startsWith('s3:')) return s3Relay(url, environment);
  if (!url.startsWith('rest:')) return undefined;
  const { RESTIC_REST_USERNAME: user, RESTIC_REST_PASSWORD: password = '' } = environment;
  const base = new URL(url.slice('rest:'.length));
  const login = user === undefined || base.username !== '' ? {} : { auth: `${user}:${password}` };
  const options = isOnShelf ? await readClientTls(identity) : login;
  return async ({ request, response, path }) => {
    const file = path.type === 'config' ? 'config' : `${path.type}/${path.name}`;
    const headers = pick(request.headers, ['accept', 'content-length', 'content-type', 'range']);
    const to = new URL(`${base.href}/${file}`);
    await passOn(await send(to, { ...options, method: request.method, headers }, request), response);
  };
}
