import { errorText } from '../api/error-text.ts';
import { isReason } from '../api/status.ts';
import type { HttpApiClient } from '../client/http-api-client.ts';

const ASK_MS = 5000;

/** Adds the cause to the error of a command that the API has not answered. Any other error stays as it is. */
export async function nameLostMajority(client: HttpApiClient, error: unknown): Promise<unknown> {
  // Without a majority no board takes the floating address over.
  if (isReason(error, 'ServiceUnavailable') && client.server === undefined)
    return new Error(`${errorText(error)}. The control boards are off, out of reach, or have no majority`, {
      cause: error,
    });
  if (!isReason(error, 'Timeout')) return error;
  const passes = async (check: string): Promise<boolean> =>
    client.request('GET', `/readyz/${check}`, undefined, AbortSignal.timeout(ASK_MS)).then(
      () => true,
      () => false,
    );
  const [serverAnswers, storeAnswers] = await Promise.all([passes('ping'), passes('etcd')]);
  if (!serverAnswers || storeAnswers) return error;
  const next = 'switch the others on, or run `bramble board recover` if they are lost for good';
  return new Error(`the control boards have no majority: ${next} (${errorText(error)})`, { cause: error });
}
