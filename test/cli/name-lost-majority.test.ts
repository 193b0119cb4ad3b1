import t from 'tap';
import { StatusError } from '../../src/api/status.ts';
import { nameLostMajority } from '../../src/cli/name-lost-majority.ts';
import type { HttpApiClient } from '../../src/client/http-api-client.ts';

const TIMEOUT = new StatusError('Timeout', 'no answer in time');

/** A client of a server on which these checks pass. */
function clientWith(...passing: string[]): HttpApiClient {
  const request = async (_method: string, path: string): Promise<string> => {
    if (!passing.includes(path)) throw new StatusError('InternalError', 'failed');
    return 'ok';
  };
  return { server: 'https://10.77.0.10:6443', request } as unknown as HttpApiClient;
}

void t.test('a timeout is blamed on the majority only when the server answers and its store does not', async (t) => {
  t.match(String(await nameLostMajority(clientWith('/readyz/ping'), TIMEOUT)), /have no majority.*no answer in time/);
  t.equal(await nameLostMajority(clientWith('/readyz/ping', '/readyz/etcd'), TIMEOUT), TIMEOUT);
  t.equal(await nameLostMajority(clientWith(), TIMEOUT), TIMEOUT);
});

void t.test('an API that was never reached gets the possible causes, and its own 503 stays as it is', async (t) => {
  const away = new StatusError('ServiceUnavailable', 'no API server answers');
  t.match(String(await nameLostMajority({} as HttpApiClient, away)), /answers\. The control boards are off/);
  t.equal(await nameLostMajority(clientWith(), away), away);
});
