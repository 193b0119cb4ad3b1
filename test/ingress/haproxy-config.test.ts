import t from 'tap';
import { engineFiles } from '../../src/ingress/haproxy-config.ts';
import type { Route } from '../../src/ingress/route-plan.ts';

const route = (id: string, host: string, path: string, more: Partial<Route> = {}): Route => ({
  id,
  host,
  path,
  match: 'prefix',
  servers: ['10.96.0.5:80'],
  isRedirected: false,
  options: { protocol: 'http', redirect: 'with-tls', isRegex: false },
  ...more,
});

function files(routes: readonly Route[], thumbprint?: string): (name: string) => string {
  const plan = { routes, certificates: [], problems: [] };
  const all = engineFiles(plan, { address: '192.168.1.5', folder: '/run/x', certificates: [], thumbprint });
  return (name) => all.get(name) ?? '';
}

void t.test('engineFiles() puts hosts and paths into maps, whose changes need no other rules', (t) => {
  const exact = route('c', 'a.home', '/x', { match: 'exact' });
  const file = files([route('a', 'a.home', '/'), route('b', '*.b.home', '/api/'), exact, route('d', '', '/any')]);
  t.equal(file('hosts.map'), 'a.home a.home\n.b.home *.b.home\n');
  t.equal(file('prefix.map'), 'a.home|/ a\n*.b.home|/api/ b\n-|/any/ d\n');
  t.equal(file('exact.map'), 'a.home|/x c\n');
  t.equal(file('redirect.map'), '');
  t.end();
});

void t.test('engineFiles() keeps what users write to one word of the configuration', (t) => {
  const options = { protocol: 'http', redirect: 'never', isRegex: true, rewrite: "/%[env(X)]'$1" } as const;
  const text = files([route('a', '', "/it's(.*)", { match: 'regex', options })])('haproxy.cfg');
  t.match(text, String.raw`{ path -m reg -i '^/it'\''s(.*)' }`);
  t.match(text, String.raw`http-request replace-path '(?i)^/it'\''s(.*).*' '/%%[env(X)]'\''\1'`);
  t.end();
});

void t.test("engineFiles() answers an authority's challenges, but for those that an Ingress sends to another", (t) => {
  const page = (routes: readonly Route[], thumbprint?: string): string | undefined =>
    files(
      routes,
      thumbprint,
    )('haproxy.cfg')
      .split('\n')
      .find((line) => line.includes('lf-string'));
  t.equal(page([]), undefined);
  t.match(page([], 'print'), '"%[path,field(4,/)].print"');
  const solver = route('solver', 'a.home', '/.well-known/acme-challenge/token', { match: 'exact' });
  t.match(page([route('a', 'a.home', '/'), solver], 'print'), '!{ var(txn.route) -m str solver }');
  t.end();
});
