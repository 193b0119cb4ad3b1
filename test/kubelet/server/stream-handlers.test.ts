import type { ServerResponse } from 'node:http';
import t from 'tap';
import type { KubeletCall } from '../../../src/kubelet/server/kubelet-call.ts';
import { run } from '../../../src/kubelet/server/stream-handlers.ts';

void t.test('run takes POST alone, since the API server passes a GET on for readers of nodes/proxy', async (t) => {
  for (const method of ['GET', 'HEAD', 'PUT']) {
    const call = { request: { method }, query: new URLSearchParams() } as KubeletCall;
    await t.rejects(run(call, {} as ServerResponse), { code: 405 }, method);
  }
});
