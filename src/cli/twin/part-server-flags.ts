import type { Command } from 'commander';
import type { ApiClient } from '../../client/api-client.ts';
import type { Log } from '../../process/log.ts';
import { collectProcessMetrics, type MetricRegistry } from '../../process/metrics.ts';
import { runTogether, type Runnable } from '../../process/run-together.ts';
import { port, split } from '../../board/flags/flag-values.ts';
import type { PartServerOptions } from '../../board/part-server.ts';

/** What the flags of addPartServerFlags() say. */
export interface PartServerFlags {
  readonly bindAddress: string;
  readonly securePort: string;
  readonly tlsCertFile?: string;
  readonly tlsPrivateKeyFile?: string;
  readonly clientCaFile?: string;
  readonly authorizationAlwaysAllowPaths: string;
}

/** Adds the flags of upstream's parts about where they say how they are. @param securePort upstream's */
export function addPartServerFlags(command: Command, securePort: number): Command {
  return command
    .option('--bind-address <address>', 'where health and metrics are served', '0.0.0.0')
    .option('--secure-port <port>', 'port of health and metrics, over TLS; 0 for none', String(securePort))
    .option('--tls-cert-file <file>', 'its serving certificate (default: one signed by nobody)')
    .option('--tls-private-key-file <file>', 'the key of it')
    .option('--client-ca-file <file>', 'authority of client certificates (default: what the cluster publishes)')
    .option(
      '--authorization-always-allow-paths <paths>',
      'what anybody may read, separated by commas',
      '/healthz,/readyz,/livez',
    );
}

/** Runs a part, and beside it the server that says how it is, unless the flags want none. */
export async function runWithPartServer(
  part: Runnable,
  flags: PartServerFlags,
  { metrics, ...to }: { readonly client: ApiClient; readonly log: Log; readonly metrics: MetricRegistry },
  signal: AbortSignal,
): Promise<void> {
  const options = partServerOptions(flags);
  if (options === undefined) return part.run(signal);
  const { runPartServer } = await import('../../board/part-server.ts');
  collectProcessMetrics(metrics);
  const checks = [
    {
      name: 'shutdown',
      isLiveness: false,
      check: () => (signal.aborted ? Promise.reject(new Error('process is shutting down')) : Promise.resolve()),
    },
  ];
  const server = { run: async (stop: AbortSignal) => runPartServer(options, { metrics: [metrics], checks }, to, stop) };
  await runTogether([part, server], signal);
}

/** Undefined for --secure-port=0. @throws Error for what a flag cannot mean */
function partServerOptions(flags: PartServerFlags): PartServerOptions | undefined {
  const securePort = port(flags.securePort, '--secure-port');
  const { tlsCertFile: certFile, tlsPrivateKeyFile: keyFile, clientCaFile, bindAddress } = flags;
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new Error('--tls-cert-file and --tls-private-key-file go together');
  if (securePort === 0) return undefined;
  return {
    bindAddress,
    securePort,
    alwaysAllowPaths: split(flags.authorizationAlwaysAllowPaths),
    ...(certFile === undefined || keyFile === undefined ? {} : { serving: { certFile, keyFile } }),
    ...(clientCaFile === undefined ? {} : { clientCaFile }),
  };
}
