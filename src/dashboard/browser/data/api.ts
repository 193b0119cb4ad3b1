import { statusErrorFrom } from '../../../api/status.ts';
import { KEY_HEADER, KEY_PROTOCOL } from '../../messages.ts';

interface CallOptions {
  readonly method?: 'POST' | 'PATCH' | 'DELETE';
  readonly body?: unknown;
  readonly signal?: AbortSignal;
}

/** Keeps the key to the session's cookie; null forgets it. */
export function keepKey(key: string | null): void {
  if (key === null) localStorage.removeItem(KEY_HEADER);
  else localStorage.setItem(KEY_HEADER, key);
}

/** Empty when this browser is not signed in. */
export function keptKey(): string {
  return localStorage.getItem(KEY_HEADER) ?? '';
}

/** @throws StatusError for an answer that is no success; TypeError when there is no answer */
export async function call<T>(path: string, options: CallOptions = {}): Promise<T> {
  return (await (await open(path, options)).json()) as T;
}

/** The lines of an answer as they come, in batches. @throws as `call` */
export async function* lines(path: string, signal: AbortSignal): AsyncGenerator<readonly string[]> {
  const reader = (await open(path, { signal })).body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    const all = (rest + part.value).split('\n');
    rest = all.pop() ?? '';
    yield all;
  }
  if (rest !== '') yield [rest];
}

export function openSocket(path: string, protocol: string): WebSocket {
  const socket = new WebSocket(`wss://${location.host}${path}`, [protocol, KEY_PROTOCOL + keptKey()]);
  socket.binaryType = 'arraybuffer';
  return socket;
}

/** Settles after the time, or at once when aborted. */
export async function rest(ms: number, signal: AbortSignal): Promise<void> {
  await new Promise<void>((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, signal.aborted ? 0 : ms);
    signal.addEventListener('abort', done);
  });
}

/** A failure as a sentence. */
export function sentenceOf(error: unknown): string {
  return error instanceof Error && !(error instanceof TypeError) ? error.message : 'The shelf does not answer.';
}

async function open(path: string, { method, body, signal }: CallOptions): Promise<Response> {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const response = await fetch(path, {
    method,
    signal,
    // The page's policy on referrers would turn the header Origin into "null".
    referrerPolicy: 'same-origin',
    headers: { [KEY_HEADER]: keptKey(), ...(body === undefined ? {} : { 'content-type': type }) },
    body: JSON.stringify(body),
  });
  if (response.ok) return response;
  throw statusErrorFrom(await response.json().catch(() => ''), response.status);
}
