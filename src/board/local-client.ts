import { join } from 'node:path';
import { keyPair } from '../bootstrap/board-files.ts';
import { type ClientConfig, configFromFiles } from '../client/credentials.ts';
import { createHttpApiClient, type HttpApiClient } from '../client/http-api-client.ts';
import { type Board, LOCAL_API } from './board.ts';

/** A client of the API server on this control board, with one of the board's own certificates. */
export function localClient(board: Board, identity: string, userAgent: string): HttpApiClient {
  return createHttpApiClient({ config: localConfig(board, identity), userAgent, log: board.log });
}

/** The configuration of that client. */
export function localConfig(board: Board, identity: string): ClientConfig {
  const pair = keyPair(board.files, identity);
  return configFromFiles({
    servers: [LOCAL_API],
    caFile: join(board.files.pki, 'ca.crt'),
    certFile: pair.cert,
    keyFile: pair.key,
  });
}
