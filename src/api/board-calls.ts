/** Calls that boards answer on the port of copies: JSON by POST, from another board or through `nodes/NAME:10260/proxy`. */

/** Prefix of a call's path. No repository's name begins with an underscore. */
export const CALLS_PATH = '/_calls/';

/** The call that waits for another which is still at work; its body is `{ job }`. */
export const WAIT_CALL = 'wait';

/** Calls that take `create` on a subresource of `nodes` of their own, beside `nodes/proxy`. */
const CALL_RIGHTS = {
  'offer-recovery': 'recovery',
  'recovery-part': 'recovery',
  'recovery-saved': 'recovery',
  'remove-member': 'members',
  'stand-down': 'members',
} as const;

/** Those subresources, for a path through `nodes/proxy`. A board takes a call's name only as it stands, unescaped. */
export function rightsOfCall(path: string): readonly string[] {
  return Object.entries(CALL_RIGHTS).flatMap(([call, right]) => (path.includes(call) ? right : []));
}

/** The answer to a call. A call that takes long answers with `job` first, so that no connection stays silent for long. */
export interface CallAnswer {
  readonly value?: unknown;
  readonly failure?: string;
  readonly job?: string;
}

/** A board refused a call or failed at it; the message is for a person. */
export class CallError extends Error {
  override readonly name = 'CallError';
}

/** Makes a call and waits for its end. @param post sends one request @throws CallError */
export async function finishCall<T>(
  post: (path: string, body: object) => Promise<unknown>,
  name: string,
  body: object,
): Promise<T> {
  let answer = (await post(CALLS_PATH + name, body)) as CallAnswer;
  while (answer.job !== undefined) answer = (await post(CALLS_PATH + WAIT_CALL, { job: answer.job })) as CallAnswer;
  if (answer.failure !== undefined) throw new CallError(answer.failure);
  return answer.value as T;
}
