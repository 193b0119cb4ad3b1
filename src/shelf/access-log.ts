import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { errorText } from '../api/error-text.ts';
import { ACCESS_LOG } from '../api/load-balancer.ts';
import { CONTROL_ROLE } from '../bootstrap/control-label.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { ClientConfig, ClientIdentity } from '../client/credentials.ts';
import { nodes } from '../client/resources.ts';
import { httpsRequest } from '../wire/http.ts';

const ANSWER_MS = 15_000;

export interface AccessLog {
  /** Oldest first. */
  readonly lines: readonly string[];
  /** Why the lines of some boards are missing. */
  readonly failures: readonly string[];
}

/** Gathers the latest requests from the engines of all control boards. @throws Error for a kubeconfig without a client certificate */
export async function readAccessLog(client: ApiClient, config: ClientConfig): Promise<AccessLog> {
  const identity = await config.load();
  // A Node's address is its own word, so no token is sent there.
  if (identity.cert === undefined)
    throw new Error('the access log takes a kubeconfig with a client certificate, as `bramble kubeconfig` prints');
  const { items } = await client.list(nodes, { labelSelector: CONTROL_ROLE });
  const failures: string[] = [];
  const texts = await Promise.all(
    items.map(async ({ metadata, status }) => {
      const host = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? `${metadata?.name}.local`;
      return ask(host, identity).catch((error: unknown) => {
        failures.push(`${metadata?.name}: ${errorText(error)}`);
        return '';
      });
    }),
  );
  return {
    lines: texts
      .flatMap((one) => one.split('\n'))
      .filter((line) => line !== '')
      .toSorted(),
    failures,
  };
}

async function ask(host: string, { ca, cert, key }: ClientIdentity): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  httpsRequest({ ca, cert, key, host, ...ACCESS_LOG, agent: false, signal: AbortSignal.timeout(ANSWER_MS) }, resolve)
    .on('error', reject)
    .end();
  const response = await promise;
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body.trim().slice(0, 300)}`);
  return body;
}
