import { CONSOLE, CONSOLE_USER_HEADER } from '../../api/board-console.ts';
import type { Pod } from '../../api/objects.ts';
import { badRequest } from '../../api/status.ts';
import type { ConnectHandler, ConnectHandlers, ConnectRequest, ConnectTransport } from '../connect.ts';
import { chooseContainer } from './choose-container.ts';
import { forwardHeaders } from './forward-headers.ts';
import { logQuery } from './log-options.ts';
import { type KubeletTls, openRequest } from './open-request.ts';
import { openText, passExchange, passText } from './pass-exchange.ts';
import { passMessages, textProtocol } from './pass-messages.ts';
import { passUpgrade } from '../../wire/pass-upgrade.ts';
import { podTarget, serviceTarget } from './proxy-target.ts';
import { streamQuery } from './stream-query.ts';
import { kubeletTarget, nodeTarget, pathOf, type Target } from './target.ts';

/** The streams between clients and kubelets, pods and services, by `<resource>/<subresource>`. */
export function createConnectHandlers(tls: () => KubeletTls): ConnectHandlers {
  const stream = (subresource: 'exec' | 'attach'): ConnectHandler => ({
    async connect(request, transport, signal) {
      const { namespace, name, query, registry } = request;
      const pod = await registry.get<Pod>('pods', namespace, name);
      const container = chooseContainer(pod, query.get('container') ?? '');
      const path = pathOf([subresource, namespace, name, container], streamQuery(subresource, query));
      await upgrade(await kubeletTarget(registry, nodeOf(pod), path), transport, signal);
    },
  });
  const upgrade = async (
    target: Target,
    transport: ConnectTransport,
    signal: AbortSignal,
    own: readonly string[] = [],
  ): Promise<void> => {
    if (transport.type !== 'upgrade') throw badRequest('Upgrade request required');
    const { request, socket, head } = transport;
    const headers = [...forwardHeaders(request.rawHeaders, hostOf(target), request.headers.upgrade ?? ''), ...own];
    const method = request.method ?? 'POST';
    await passUpgrade(openRequest({ target, method, headers, tls }, signal), { socket, head }, signal);
  };
  const portForward: ConnectHandler = {
    async connect({ namespace, name, query, registry }, transport, signal) {
      const pod = await registry.get<Pod>('pods', namespace, name);
      const ports = new URLSearchParams(query.getAll('ports').map((port): [string, string] => ['port', port]));
      const path = pathOf(['portForward', namespace, name], ports);
      await upgrade(await kubeletTarget(registry, nodeOf(pod), path), transport, signal);
    },
  };
  const boardConsole: ConnectHandler = {
    async connect({ name, user, registry }, transport, signal) {
      const named = [CONSOLE_USER_HEADER, encodeURIComponent(user.name)];
      await upgrade(await kubeletTarget(registry, name, `/${CONSOLE}`), transport, signal, named);
    },
  };
  const log: ConnectHandler = {
    async connect({ namespace, name, query, registry }, transport, signal) {
      const protocol = transport.type === 'upgrade' ? textProtocol(transport) : '';
      const pod = await registry.get<Pod>('pods', namespace, name);
      const checked = logQuery(name, query);
      const container = chooseContainer(pod, query.get('container') ?? '');
      // A pod that no node has yet has said nothing yet.
      if (!pod.spec?.nodeName && transport.type === 'exchange') return sendNothing(transport);
      const path = pathOf(['containerLogs', namespace, name, container], checked);
      const target = await kubeletTarget(registry, nodeOf(pod), path);
      const request = openRequest({ target, method: 'GET', headers: { host: hostOf(target) }, tls }, signal);
      const answer = await openText(request);
      if (transport.type === 'upgrade') return passMessages(answer, transport, protocol, signal);
      await passText(answer, transport, signal);
    },
  };
  const proxy = (find: (request: ConnectRequest, path: string) => Promise<Target>): ConnectHandler => ({
    async connect(request, transport, signal) {
      const text = request.query.toString();
      const rest = request.restPath === '' ? '/' : request.restPath;
      const target = await find(request, text === '' ? rest : `${rest}?${text}`);
      if (transport.type === 'upgrade') return upgrade(target, transport, signal);
      const { rawHeaders, method = 'GET' } = transport.request;
      if (request.restPath === '' && (method === 'GET' || method === 'HEAD')) return sendToFolder(transport);
      const [path = ''] = (transport.request.url ?? '').split('?');
      const address = { prefix: path.slice(0, path.length - request.restPath.length), hosts: [hostOf(target)] };
      const headers = [...forwardHeaders(rawHeaders, hostOf(target), null), 'X-Forwarded-Uri', path];
      await passExchange(openRequest({ target, method, headers, tls }, signal), { ...transport, address }, signal);
    },
  });
  return new Map<string, ConnectHandler>([
    ['pods/exec', stream('exec')],
    ['pods/attach', stream('attach')],
    ['pods/portforward', portForward],
    ['pods/log', log],
    [`nodes/${CONSOLE}`, boardConsole],
    ['nodes/proxy', proxy(({ registry, name }, path) => nodeTarget(registry, name, path))],
    ['pods/proxy', proxy(({ registry, namespace, name }, path) => podTarget({ registry, namespace, name, path }))],
    [
      'services/proxy',
      proxy(({ registry, namespace, name }, path) => serviceTarget({ registry, namespace, name, path })),
    ],
  ]);
}

function nodeOf(pod: Pod): string {
  const node = pod.spec?.nodeName ?? '';
  if (node === '') throw badRequest(`pod ${pod.metadata?.name} does not have a host assigned`);
  return node;
}

function hostOf({ host, port }: Target): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** A page's relative links lead to its neighbours only when its own address ends with a slash (kubernetes issue 4958). */
function sendToFolder({ request, response }: Extract<ConnectTransport, { type: 'exchange' }>): void {
  const [path = '', ...query] = (request.url ?? '').split('?');
  response.statusCode = 301;
  response.setHeader('location', [`${path}/`, ...query].join('?'));
  response.end();
}

function sendNothing({ response }: Extract<ConnectTransport, { type: 'exchange' }>): void {
  response.statusCode = 200;
  response.setHeader('content-type', 'text/plain');
  response.end();
}
