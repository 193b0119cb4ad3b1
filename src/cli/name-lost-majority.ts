import { errorText } from '../api/error-text.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';

const ASK_MS = 5000;

/** The error of a command that timed out, with the cause when that is a store without a majority. Any other error stays as it is. */
export async function nameLostMajority(client: ApiClient, error: unknown): Promise<unknown> {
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
