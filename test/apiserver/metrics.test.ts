import t from 'tap';
import { KindTable } from '../../src/api/kinds/kind-table.ts';
import { KINDS } from '../../src/api/kinds/rows.ts';
import { RequestMetrics } from '../../src/apiserver/metrics.ts';
import { requestInfo } from '../../src/apiserver/request-info.ts';
import { Counter, MetricRegistry } from '../../src/process/metrics.ts';

const KINDS_SERVED = new KindTable(KINDS);

void t.test('RequestMetrics shows what other parts of its process count, and each metric once', async (t) => {
  const more = new MetricRegistry();
  new Counter({ name: 'scheduler_things_total', help: 'Things.', registers: [more] }).inc(3);
  const text = await new RequestMetrics(KINDS_SERVED, [more]).text();
  t.match(text, '\nscheduler_things_total 3\n');
  t.match(text, '\n# TYPE apiserver_request_total counter\n');
  const types = text.match(/^# TYPE \S+/gm) ?? [];
  t.equal(new Set(types).size, types.length);
  for (const line of text.split('\n').filter((one) => one !== ''))
    t.match(line, /^(# |[a-z_]+(\{.*\})? -?[0-9.e+-]+$)/, 'a line of the text format');
});

void t.test('RequestMetrics keeps no series for what clients make up, whatever they are answered', async (t) => {
  const metrics = new RequestMetrics(KINDS_SERVED);
  const ask = (method: string, path: string, code: number): void => {
    const info = requestInfo(method, path, new URLSearchParams());
    metrics.countLongRunning(info, method, 1);
    metrics.observe(info, { method, code, ms: 1, isDryRun: false });
    metrics.countLongRunning(info, method, -1);
  };
  ask('GET', '/api/v1/namespaces/default/pods/web', 404);
  ask('GET', '/api/v1/namespaces/default/pods/web/status', 403);
  const before = (await metrics.text()).split('\n').length;
  t.match(await metrics.text(), /verb="GET",group="",version="v1",resource="pods",subresource="status".* 1\n/);

  ask('GET', '/apis/made/up0/things', 403);
  const once = (await metrics.text()).split('\n').length;
  for (let i = 1; i <= 20; i += 1) {
    ask('GET', `/apis/made${i}/up/things${i}`, i % 2 === 0 ? 403 : 401);
    ask('GET', `/api/v1/namespaces/x/pods/y/sub${i}`, 403);
  }
  ask(`MADE1`, '/api/v1/pods', 405);
  const other = (await metrics.text()).split('\n').length;
  for (let i = 2; i <= 20; i += 1) ask(`MADE${i}`, '/api/v1/pods', 405);

  t.ok(before < once, 'all that is not served is one');
  t.notMatch(await metrics.text(), /made|up0|things|sub1/i);
  t.equal((await metrics.text()).split('\n').length, other);
});
