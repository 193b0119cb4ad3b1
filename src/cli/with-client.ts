import { accessSync, constants, existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { Command } from 'commander';
import { userAgent } from '../api/version.ts';
import { LOCAL_API } from '../board/board.ts';
import { type BoardFiles, boardFiles, keyPair } from '../bootstrap/board-files.ts';
import { type ClientConfig, configFromFiles } from '../client/credentials.ts';
import { createHttpApiClient, type HttpApiClient } from '../client/http-api-client.ts';
import { loadKubeconfig } from '../client/kubeconfig.ts';
import type { TransportOptions } from '../client/transport.ts';
import { silentLog } from '../process/log.ts';
import { keepKubeconfig } from './keep-kubeconfig.ts';
import { nameLostMajority } from './name-lost-majority.ts';

/** The flags that `withClusterFlags` adds. */
export interface ClusterFlags {
  readonly kubeconfig?: string;
  readonly context?: string;
}

/** Where `findCluster` looks when no flag names a file. */
interface Surroundings {
  /** The variable KUBECONFIG. */
  readonly variable: string | undefined;
  readonly home: string;
  readonly files: BoardFiles;
}

/** Adds --kubeconfig and --context to a command that talks to the API. */
export function withClusterFlags(command: Command): Command {
  return command
    .option('--kubeconfig <file>', "the cluster (default: $KUBECONFIG, ~/.kube/config, a control board's own keys)")
    .option('--context <name>', 'the context of the kubeconfig (default: its current-context)');
}

/** Runs a person's command with a client of the cluster that `findCluster` finds, and closes the client afterwards. */
export async function withCluster<T>(
  flags: ClusterFlags,
  command: string,
  run: (client: HttpApiClient, config: ClientConfig) => Promise<T>,
): Promise<T> {
  const found = await findCluster(flags);
  const config = isBoardsOwn(found) ? found : await keepKubeconfig(found);
  return withConfig(config, command, async (client) => {
    try {
      return await run(client, config);
    } catch (error) {
      throw await nameLostMajority(client, error);
    }
  });
}

/** Whether these are a control board's own keys, which its server keeps alive. */
export function isBoardsOwn({ files }: ClientConfig): boolean {
  return files.includes(keyPair(boardFiles(), 'admin').cert);
}

/**
 * Finds the cluster as kubectl does: --kubeconfig, the files of KUBECONFIG merged, ~/.kube/config. Without any of them, a control
 * board uses its own keys.
 * @throws Error that names the file at fault, or the places that were tried
 */
export async function findCluster(
  { kubeconfig, context }: ClusterFlags,
  { variable, home, files }: Surroundings = {
    variable: process.env['KUBECONFIG'],
    home: homedir(),
    files: boardFiles(),
  },
): Promise<ClientConfig> {
  const options = context === undefined ? {} : { context };
  if (kubeconfig) return loadKubeconfig(kubeconfig, options);
  const named = [...new Set(variable?.split(delimiter))].filter(Boolean);
  const usual = join(home, '.kube', 'config');
  const found = (named.length > 0 ? named : [usual]).filter((path) => existsSync(path));
  if (found.length > 0) return loadKubeconfig(found, options);
  if (named.length > 0) throw new Error(`KUBECONFIG names no file that exists: ${named.join(', ')}`);
  if (context !== undefined) throw new Error(`there is no context "${context}": ${usual} does not exist`);
  try {
    accessSync(keyPair(files, 'admin').key, constants.R_OK);
  } catch {
    throw new Error(
      `no cluster found: give --kubeconfig, set KUBECONFIG, write ${usual}, or use sudo on a control board`,
    );
  }
  return administratorConfig(files);
}

/** A control board's own API server, with the keys that may do everything. */
export function administratorConfig(files: BoardFiles): ClientConfig {
  const { cert: certFile, key: keyFile } = keyPair(files, 'admin');
  return configFromFiles({ servers: [LOCAL_API], caFile: join(files.pki, 'ca.crt'), certFile, keyFile });
}

/** Runs with a client that logs nothing, and closes it afterwards. */
export async function withConfig<T>(
  config: ClientConfig,
  command: string,
  run: (client: HttpApiClient) => Promise<T>,
): Promise<T> {
  return runAndClose({ config, userAgent: userAgent(command), log: silentLog }, run);
}

/** Runs a part that was started alone, with a client of the kubeconfig's cluster, and closes the client afterwards. */
export async function withClient(
  kubeconfig: string,
  part: string,
  run: (client: HttpApiClient) => Promise<void>,
): Promise<void> {
  await runAndClose({ config: await loadKubeconfig(kubeconfig), userAgent: userAgent(part) }, run);
}

async function runAndClose<T>(options: TransportOptions, run: (client: HttpApiClient) => Promise<T>): Promise<T> {
  const client = createHttpApiClient(options);
  try {
    return await run(client);
  } finally {
    client.close();
  }
}
