import { errorText } from '../api/error-text.ts';
import { userAgent } from '../api/version.ts';
import type { ClientConfig } from '../client/credentials.ts';
import { createHttpApiClient } from '../client/http-api-client.ts';
import { silentLog } from '../process/log.ts';
import type { BoardLink } from '../shelf/lifecycle/board-link.ts';
import { isCertificateDue, renewCertificate, replaceServer, seemsMoved } from '../shelf/lifecycle/mend-kubeconfig.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { printable } from './print.ts';

/** Mends a kubeconfig before a command uses it: after a new router, and before its year ends. A failure is said, and stops nothing. */
export async function keepKubeconfig(config: ClientConfig): Promise<ClientConfig> {
  let kept = config;
  try {
    if (await seemsMoved(config)) kept = await followCluster(config, false);
    await renewIfDue(kept);
  } catch (error) {
    say(`Cannot mend the kubeconfig: ${errorText(error)}`);
  }
  return kept;
}

/** Looks for the cluster, and writes its address into the kubeconfig. @param keepsAny also a single board's, in place of the floating one */
export async function followCluster(config: ClientConfig, keepsAny: boolean): Promise<ClientConfig> {
  const { ca } = await config.load();
  if (ca === undefined) throw new Error("it lacks the cluster's authority, by which the cluster is recognized");
  const { url, isLasting } = await (await import('../shelf/lifecycle/search-cluster.ts')).searchCluster(ca);
  if (url === config.servers[0]) return config;
  if (!isLasting && !keepsAny) return { ...config, servers: [url] };
  await replaceServer(config, url);
  say(`The cluster has moved from ${config.servers[0]} to ${url}: the kubeconfig says so now.`);
  return { ...config, servers: [url] };
}

/** Renews the kubeconfig's certificate in the last third of its year. */
export async function renewIfDue(config: ClientConfig): Promise<void> {
  // The command itself says what is wrong with a kubeconfig that cannot be read.
  if (!(await isCertificateDue(config, Date.now()).catch(() => false))) return;
  const boards = async (): Promise<readonly BoardLink[]> => {
    const client = createHttpApiClient({ config, userAgent: userAgent('kubeconfig'), log: silentLog });
    return openBoards(client, config).finally(() => client.close());
  };
  say(
    `The kubeconfig's certificate was renewed, and is good until ${await renewCertificate(config, boards, Date.now())}.`,
  );
}

/** Not to standard output, which may be JSON. */
function say(line: string): void {
  process.stderr.write(`${printable(line)}\n`);
}
