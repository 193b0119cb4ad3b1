import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createAuthority, issue } from '../../../src/pki/pki.ts';

/** A webhook on loopback, with a certificate for `hook.tools.svc` and 127.0.0.1. */
export interface HookServer {
  readonly port: number;
  /** As `clientConfig.caBundle` has it. */
  readonly caBundle: string;
  /** The same with the server's own certificate, which is no authority's. */
  readonly ownBundle: string;
  readonly url: string;
  /** Connections made so far. */
  readonly connections: () => number;
  close(): Promise<void>;
}

export type Answer = (body: Record<string, unknown>, response: ServerResponse, request: IncomingMessage) => unknown;

/**
 * Starts a webhook; what `answer` returns is sent as JSON, undefined leaves the answer to it.
 * @param clientCaPem present: clients must show a certificate of this authority
 */
export async function startHookServer(answer: Answer, clientCaPem?: string): Promise<HookServer> {
  const authority = await createAuthority('hooks', Date.now());
  const { certPem, keyPem } = await issue({
    authority,
    subject: { commonName: 'hook' },
    altNames: ['hook.tools.svc', '127.0.0.1'],
    usages: ['server'],
    lifetimeMs: 3_600_000,
    nowMs: Date.now(),
  });
  const clients = clientCaPem === undefined ? {} : { ca: clientCaPem, requestCert: true, rejectUnauthorized: true };
  let connections = 0;
  const server: Server = createServer({ cert: certPem, key: keyPem, ...clients }, (request, response) => {
    void (async () => {
      const chunks: Buffer[] = [];
      for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
      const text = Buffer.concat(chunks).toString('utf8');
      const result = answer(text === '' ? {} : (JSON.parse(text) as Record<string, unknown>), response, request);
      if (result !== undefined) response.setHeader('content-type', 'application/json').end(JSON.stringify(result));
    })();
  });
  server.on('secureConnection', () => {
    connections += 1;
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const { port } = server.address() as AddressInfo;
  return {
    port,
    caBundle: Buffer.from(authority.certPem).toString('base64'),
    ownBundle: Buffer.from(certPem).toString('base64'),
    url: `https://127.0.0.1:${port}/hook`,
    connections: () => connections,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => {
        server.close(resolve);
      });
    },
  };
}
