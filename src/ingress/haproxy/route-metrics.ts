/** Each metric, with the column of HAProxy's table that it comes from. */
const METRICS = [
  ['requests_total', 'conn_cnt', 'counter', 'Requests, or connections of a TLS or TCP route.'],
  ['client_errors_total', 'http_err_cnt', 'counter', 'Answers of the backend with a status of 4xx.'],
  [
    'server_errors_total',
    'http_fail_cnt',
    'counter',
    'Answers of the backend that are broken or have a status of 5xx.',
  ],
  ['received_bytes_total', 'bytes_in_cnt', 'counter', 'Bytes from clients.'],
  ['sent_bytes_total', 'bytes_out_cnt', 'counter', 'Bytes to clients.'],
  ['open_requests', 'conn_cur', 'gauge', 'Requests, WebSockets and connections under way.'],
] as const;

/** The columns that the table must store. */
export const COLUMNS = METRICS.map(([, column]) => column).join();

/** Turns the answer to `show table` into Prometheus' text format. */
export function routeMetrics(table: string): string {
  const rows = Array.from(table.matchAll(/ key=([-./\w]+) (.*)/g), ([, key = '', values = '']) => {
    const [kind, namespace = '', name = ''] = key.split('/');
    return {
      labels: `kind="${kind}",namespace="${namespace}",name="${name}"`,
      values: new URLSearchParams(values.replaceAll(' ', '&')),
    };
  });
  if (rows.length === 0) return '';
  return METRICS.flatMap(([suffix, column, type, help]) => {
    const name = `bramble_route_${suffix}`;
    const samples = rows.map(({ labels, values }) => `${name}{${labels}} ${values.get(column) ?? 0}\n`);
    return [`# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`, ...samples];
  }).join('');
}
