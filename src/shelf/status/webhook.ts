import type { Secret } from '../../api/objects.ts';
import { send } from '../../provisioner/relay-request.ts';

/** The Secret that names the webhook. Its URL is often its password. */
export const NOTIFY_SECRET = { namespace: 'kube-system', name: 'bramble-notify' } as const;

/** Where messages go. */
export interface Webhook {
  readonly url: string;
  /** JSON, or plain text as ntfy takes it. */
  readonly isJson: boolean;
}

/** One message. */
export interface Notice {
  readonly text: string;
  /** Problems that have begun, and that are over, in words. */
  readonly came: readonly string[];
  readonly went: readonly string[];
}

const ANSWER_MS = 20_000;

/** The Secret for a webhook. */
export function webhookSecret({ url, isJson }: Webhook): Secret {
  const data = { url: Buffer.from(url).toString('base64'), format: btoa(isJson ? 'json' : 'text') };
  return { apiVersion: 'v1', kind: 'Secret', metadata: NOTIFY_SECRET, data };
}

/** Reads the Secret. */
export function webhookOf({ data }: Secret): Webhook {
  const read = (key: string): string =>
    Buffer.from(data?.[key] ?? '', 'base64')
      .toString('utf8')
      .trim();
  return { url: read('url'), isJson: read('format') === 'json' };
}

/** Posts a message. @throws Error that names the host alone */
export async function postNotice({ url: text, isJson }: Webhook, notice: Notice): Promise<void> {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Error('a webhook begins with https:// or http://');
  const headers = isJson
    ? { 'content-type': 'application/json' }
    : { 'content-type': 'text/plain; charset=utf-8', title: 'Bramble' };
  const options = { method: 'POST', headers, agent: false, signal: AbortSignal.timeout(ANSWER_MS) };
  const answer = await send(url, options, isJson ? JSON.stringify(notice) : notice.text);
  const { statusCode = 0 } = answer;
  answer.destroy();
  if (statusCode < 200 || statusCode > 299) throw new Error(`${url.host} answers ${statusCode}`);
}
