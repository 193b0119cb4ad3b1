import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { KEY_HEADER, KEY_PROTOCOL, type SignIn } from '../../src/dashboard/messages.ts';
import { newWebSocket } from '../../src/wire/accept-websocket.ts';

type Headers = Readonly<Record<string, string>>;

/** Talks to the page's server as its script does, without a browser. */
export class Visitor {
  cookie = '';
  key = '';
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  /** Gives the code of the answer. */
  async signIn(body: SignIn): Promise<number | undefined> {
    const answer = await this.open('POST', '/page/session', { body });
    const said = await text(answer);
    if (answer.statusCode === 200) {
      this.cookie = answer.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
      this.key = JSON.parse(said) as string;
    }
    return answer.statusCode;
  }

  async open(method: string, path: string, more: { body?: unknown; headers?: Headers } = {}): Promise<IncomingMessage> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = {
      origin: this.#url,
      cookie: this.cookie,
      [KEY_HEADER]: this.key,
      'content-type': type,
      ...more.headers,
    };
    const sent = request(this.#url, { method, path, headers, rejectUnauthorized: false, agent: false });
    const [answer] = await once(sent.end(JSON.stringify(more.body)), 'response');
    return answer as IncomingMessage;
  }

  async code(...args: Parameters<Visitor['open']>): Promise<number | undefined> {
    return (await this.open(...args)).resume().statusCode;
  }

  async json(method: string, path: string, body?: unknown): Promise<unknown> {
    return JSON.parse(await text(await this.open(method, path, { body })));
  }

  /** Asks for a WebSocket. Gives the code of the answer, and a promise of the socket's end. */
  async dial(path: string, origin = this.#url): Promise<{ code: number | undefined; closed: Promise<unknown> }> {
    const options = { rejectUnauthorized: false, origin, headers: { cookie: this.cookie } };
    const socket = await newWebSocket(this.#url + path, ['v5.channel.k8s.io', KEY_PROTOCOL + this.key], options);
    const closed = new Promise((resolve) => socket.once('close', resolve));
    socket.on('error', () => undefined);
    return new Promise((resolve) => {
      socket.once('open', () => resolve({ code: 101, closed }));
      socket.once('unexpected-response', (_request, { statusCode }) => {
        resolve({ code: statusCode, closed });
        socket.terminate();
      });
    });
  }
}
