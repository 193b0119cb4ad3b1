import t from 'tap';
import { isControlBoard } from '../../src/api/control-boards.ts';
import { keepControlLabel } from '../../src/bootstrap/control-label.ts';
import { nodes } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { until } from '../rack/harness.ts';

void t.test("a control board's Node gets its role each time it is registered, and no other does", async (t) => {
  const client = createFakeApiClient();
  const stop = new AbortController();
  const running = keepControlLabel(client, 'c1', silentLog, stop.signal);
  t.teardown(async () => {
    stop.abort();
    await running;
  });
  const register = async (name: string): Promise<unknown> =>
    client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
  const hasRole = async (name: string): Promise<boolean> => isControlBoard(await client.get(nodes, '', name));
  const labelled = async (): Promise<unknown> =>
    until('c1 has its role', async () => hasRole('c1'), { timeoutMs: 10_000, everyMs: 10, signal: stop.signal });

  await register('w1');
  await register('c1');
  await t.resolves(labelled());

  await client.delete(nodes, { namespace: '', name: 'c1' });
  await register('c1');
  await t.resolves(labelled());
  t.notOk(await hasRole('w1'));
});
