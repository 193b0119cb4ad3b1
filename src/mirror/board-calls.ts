/** Calls between boards: a TLS connection each, on which both show their kubelet's certificates. */
import { readFileSync } from 'node:fs';
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type Server,
  type TLSSocket,
} from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { callByLine } from '../wire/line-call.ts';

/** Where boards listen for each other. */
export const MIRROR_PORT = 10_261;

/** Files, which are read for each connection: certificates are renewed while this part runs. */
export interface MirrorIdentity {
  readonly certFile: string;
  readonly keyFile: string;
  readonly servingCertFile: string;
  readonly servingKeyFile: string;
  readonly caFile: string;
}

/** Asks a board. The connection stays open for the caller, who closes it. @throws Error */
export type CallBoard = (
  board: string,
  request: object,
  timeoutMs: number,
) => Promise<{ readonly result: unknown; readonly socket: TLSSocket }>;

const NODE_USER = 'system:node:';
const CONNECTIONS_MAX = 256;
const HANDSHAKE_MS = 10_000;
/** AES only between two boards with instructions for it: a Pi 5 has them, and a Pi 4 has not. */
const CIPHERS = /^(flags|Features)\s*:.* aes\b/m.test(readFileSync('/proc/cpuinfo', 'utf8'))
  ? 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256'
  : 'TLS_CHACHA20_POLY1305_SHA256';

/** @param addressOf gives a board's address and port */
export function boardCaller(
  identity: MirrorIdentity,
  addressOf: (board: string) => Promise<{ readonly host: string; readonly port: number }>,
): CallBoard {
  const context = currentContext(() => tlsOptions(identity.certFile, identity.keyFile, identity.caFile));
  return async (board, request, timeoutMs) => {
    const socket = connect({
      ...(await addressOf(board)),
      secureContext: context(),
      servername: 'mirror',
      checkServerIdentity: (_host, { subject }) =>
        boardOf(subject) === board ? undefined : new Error(`the certificate is not that of ${board}`),
    }).setNoDelay();
    return { result: await callByLine(socket, request, AbortSignal.timeout(timeoutMs)), socket };
  };
}

/** A server that lets boards in, and nobody else. */
export function createBoardServer(
  identity: MirrorIdentity,
  onCall: (socket: TLSSocket, board: string) => void,
): Server {
  const options = (): SecureContextOptions =>
    tlsOptions(identity.servingCertFile, identity.servingKeyFile, identity.caFile);
  const context = currentContext(options);
  const server = createServer({
    ...options(),
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: HANDSHAKE_MS,
    noDelay: true,
    SNICallback(_name, done) {
      try {
        done(null, context());
      } catch (error) {
        done(error as Error);
      }
    },
  });
  server.maxConnections = CONNECTIONS_MAX;
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  return server.on('secureConnection', (socket) => {
    const board = boardOf(socket.getPeerCertificate().subject);
    if (board === undefined) socket.destroy();
    else onCall(socket, board);
  });
}

function boardOf(subject: { readonly CN?: unknown; readonly O?: unknown } | undefined): string | undefined {
  const isNode = [subject?.O].flat().includes('system:nodes');
  const name = subject?.CN;
  return isNode && typeof name === 'string' && name.startsWith(NODE_USER) ? name.slice(NODE_USER.length) : undefined;
}

/** Connections share one context until the files change: each would hold its own for as long as its volume is open. */
function currentContext(read: () => SecureContextOptions): () => SecureContext {
  let last: { readonly options: SecureContextOptions; readonly context: SecureContext } | undefined;
  return () => {
    const options = read();
    if (last === undefined || !isDeepStrictEqual(options, last.options))
      last = { options, context: createSecureContext(options) };
    return last.context;
  };
}

function tlsOptions(certFile: string, keyFile: string, caFile: string): SecureContextOptions {
  const [cert, key, ca] = [certFile, keyFile, caFile].map((path) => readFileSync(path));
  return { cert, key, ca, minVersion: 'TLSv1.3', ciphers: CIPHERS };
}
