import { httpRequest } from '../wire/http.ts';

/** What the store of a control board tells on its loopback port, by etcd's names. */
const TOLD =
  /^(?:# (?:HELP|TYPE) )?(?:etcd_server_(?:has_leader|is_leader|is_learner)|etcd_mvcc_db_total_size_in_bytes)\b/;
const TIMEOUT_MS = 2000;
const BYTES_MAX = 1024 * 1024;

/** The store's own word on its part in the cluster, as Prometheus' text; empty when it gives none. */
export async function readStoreState(url: string): Promise<string> {
  const text = await get(url).catch(() => '');
  const lines = text.split('\n').filter((line) => TOLD.test(line));
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

async function get(url: string): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const request = httpRequest(url, { signal: AbortSignal.timeout(TIMEOUT_MS), agent: false }, (response) => {
    const chunks: string[] = [];
    let length = 0;
    response.setEncoding('utf8');
    response.on('data', (chunk: string) => {
      chunks.push(chunk);
      length += chunk.length;
      if (length > BYTES_MAX) request.destroy(new Error('too long'));
    });
    response.once('end', () => resolve(chunks.join('')));
    response.once('error', reject);
  });
  request.once('error', reject);
  request.end();
  return promise;
}
