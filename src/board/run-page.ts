import { join } from 'node:path';
import { userAgent } from '../api/version.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import { configFromFiles } from '../client/credentials.ts';
import { DayRecord } from '../dashboard/history/day-record.ts';
import { PAGE_PORT } from '../dashboard/messages.ts';
import { runDashboard } from '../dashboard/run-dashboard.ts';
import type { OidcProvider } from '../dashboard/server/oidc.ts';
import { MulticastNames } from '../network/load-balancer/multicast-names.ts';
import { systemClock as clock } from '../process/clock.ts';
import { runTogether } from '../process/run-together.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { type Board, LOCAL_API } from './board.ts';
import { parseServerFlags } from './flags/api-server-flags.ts';
import { localClient } from './local-client.ts';
import { pageCertificate } from './page-certificate.ts';

/** Serves the page on a control board, and answers for its name with the floating address. */
export async function runPage(board: Board, signal: AbortSignal): Promise<void> {
  const { config, files, address } = board;
  const log = board.log.part('page');
  const client = localClient(board, 'floating-address', userAgent('page'));
  const { cert: certFile, key: keyFile } = keyPair(files, 'front-proxy-client');
  const shared = config.apiAddress ?? address;
  const altNames = [config.pageName, `${config.name}.local`, shared, address, ...config.apiNames];
  const options = {
    client,
    frontProxy: configFromFiles({ servers: [LOCAL_API], caFile: join(files.pki, 'ca.crt'), certFile, keyFile }),
    nodeName: config.name,
    bindAddress: '0.0.0.0',
    port: PAGE_PORT,
    usualPorts: { https: 443, http: 80 },
    certificate: pageCertificate({ client, files, altNames, clock, log }),
    assetFolder: join(import.meta.dirname, 'page'),
    oidc: oidcOf(config.apiServerFlags),
    record: new DayRecord(),
    clock,
    log,
  };
  const names = new MulticastNames({ address, clock, log });
  const announce = async (stop: AbortSignal): Promise<void> => {
    await names.set(new Map([[config.pageName, shared]]), stop);
    await untilAborted(stop);
  };
  try {
    await runTogether([{ run: async (stop) => runDashboard(options, stop) }, names, { run: announce }], signal);
  } finally {
    client.close();
  }
}

/** The provider of the API server's --oidc-… flags. */
function oidcOf(flags: Board['config']['apiServerFlags']): (() => Promise<OidcProvider>) | undefined {
  const issuer = parseServerFlags(flags).outsideTokens?.issuer;
  if (issuer === undefined) return undefined;
  return async () => {
    const { url, audiences, authority } = await issuer();
    return { url, clientId: audiences[0] ?? '', authority };
  };
}
