import t from 'tap';
import type { ApiClient } from '../../src/client/api-client.ts';
import { BoardMetricsReader } from '../../src/dashboard/history/board-metrics.ts';
import { HEAT } from '../../src/dashboard/messages.ts';

void t.test("values of the wrong type in a board's summary are left out", async (t) => {
  const odd = { toString: 1, valueOf: 1 };
  const node = {
    cpu: { time: odd, usageCoreNanoSeconds: odd },
    memory: { workingSetBytes: odd, availableBytes: 1 },
    fs: { usedBytes: 1, availableBytes: odd },
  };
  const request = async (_method: string, path: string): Promise<unknown> =>
    path.endsWith('/metrics') ? `${HEAT} 50\n` : { node };
  const reader = new BoardMetricsReader({ request } as ApiClient);
  for (const turn of ['first', 'second'])
    t.same(await reader.read('w1', 4, new AbortController().signal), { [HEAT]: 50 }, turn);
});
