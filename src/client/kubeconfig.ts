import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { decodeText } from '../api/decode-text.ts';
import { errorText } from '../api/error-text.ts';
import { parseYaml } from '../api/yaml.ts';
import { identity, type ClientConfig, type ClientIdentity } from './credentials.ts';

/** The parts of a kubeconfig (client-go tools/clientcmd/api/v1) that machines use; exec plugins are for people. */
interface Kubeconfig {
  readonly 'current-context'?: string;
  readonly contexts?: readonly Named<'context', { cluster?: string; user?: string; namespace?: string }>[];
  readonly clusters?: readonly Named<'cluster', ClusterEntry>[];
  readonly users?: readonly Named<'user', UserEntry>[];
}

type Named<K extends string, V> = { readonly name: string } & { readonly [key in K]?: V };

interface ClusterEntry {
  readonly server?: string;
  readonly 'certificate-authority'?: string;
  readonly 'certificate-authority-data'?: string;
  readonly 'tls-server-name'?: string;
  readonly 'insecure-skip-tls-verify'?: boolean;
}

interface UserEntry {
  readonly 'client-certificate'?: string;
  readonly 'client-certificate-data'?: string;
  readonly 'client-key'?: string;
  readonly 'client-key-data'?: string;
  readonly token?: string;
  readonly tokenFile?: string;
  readonly exec?: unknown;
  readonly 'auth-provider'?: unknown;
  readonly username?: string;
}

/** Which kubeconfig, and which of its contexts. */
export interface KubeconfigOptions {
  /** Context to use instead of current-context. */
  readonly context?: string;
  /** API servers to keep in hand besides the one in the file, tried first in this order. */
  readonly servers?: readonly string[];
}

/**
 * Reads a kubeconfig, or several merged as kubectl merges them: the first file that names a context, cluster or user wins.
 * The files and those they name are read again when they change, so a renewal needs no restart.
 * @throws Error saying which file and what is wrong in it
 */
export async function loadKubeconfig(
  path: string | readonly string[],
  options: KubeconfigOptions = {},
): Promise<ClientConfig> {
  const paths = [path].flat();
  const { cluster, clusterFile, user, userFile, namespace } = await read(paths, options.context);
  const server = cluster.server ?? '';
  if (!server.startsWith('https://'))
    throw new Error(`${clusterFile}: server must be an https:// address: got "${server}"`);
  if (user.exec !== undefined || user['auth-provider'] !== undefined || user.username !== undefined)
    throw new Error(
      `${userFile}: only client certificates and tokens are supported, not exec, auth-provider or username`,
    );
  const named = [
    beside(clusterFile, cluster['certificate-authority']),
    ...[user['client-certificate'], user['client-key'], user.tokenFile].map((file) => beside(userFile, file)),
  ];
  return {
    servers: [...new Set([...(options.servers ?? []), server.replace(/\/$/, '')])],
    files: [...paths, ...named.filter((file) => file !== undefined)],
    load: async () => identityOf(await read(paths, options.context)),
    ...(namespace === undefined ? {} : { namespace }),
  };
}

/** The entries of one context, each with the kubeconfig that holds it. */
interface Selected {
  readonly cluster: ClusterEntry;
  readonly clusterFile: string;
  readonly user: UserEntry;
  readonly userFile: string;
  readonly namespace: string | undefined;
}

async function read(paths: readonly string[], wanted: string | undefined): Promise<Selected> {
  const files = await Promise.all(paths.map(async (path) => ({ ...(await parse(path)), path })));
  const first = <T extends { readonly name: string }>(
    listOf: (config: Kubeconfig) => readonly T[] | undefined,
    name: string | undefined,
  ) =>
    files
      .flatMap((file) => (listOf(file) ?? []).map((entry) => ({ ...entry, path: file.path })))
      .find((entry) => entry.name === name);
  const all = paths.join(', ');
  const name = wanted ?? files.map((file) => file['current-context']).find(Boolean) ?? '';
  const context = first((file) => file.contexts, name)?.context;
  if (!context) throw new Error(`${all}: there is no context "${name}"`);
  const cluster = first((file) => file.clusters, context.cluster);
  if (!cluster?.cluster) throw new Error(`${all}: there is no cluster "${context.cluster}"`);
  const user = first((file) => file.users, context.user);
  return {
    cluster: cluster.cluster,
    clusterFile: cluster.path,
    user: user?.user ?? {},
    userFile: user?.path ?? cluster.path,
    namespace: context.namespace,
  };
}

async function parse(path: string): Promise<Kubeconfig> {
  try {
    const config = (parseYaml(decodeText(await readFile(path))) ?? {}) as Kubeconfig;
    if (typeof config !== 'object' || Array.isArray(config)) throw new Error('this is not a kubeconfig');
    for (const key of ['contexts', 'clusters', 'users'] as const)
      if (!Array.isArray(config[key] ?? [])) throw new Error(`${key} must be a list`);
    return config;
  } catch (error) {
    throw new Error(`${path}: ${errorText(error)}`, { cause: error });
  }
}

/** A relative path in a kubeconfig starts at that kubeconfig's folder. */
function beside(kubeconfig: string, file: string | undefined): string | undefined {
  return file === undefined ? undefined : resolve(dirname(kubeconfig), file);
}

async function identityOf({ cluster, clusterFile, user, userFile }: Selected): Promise<ClientIdentity> {
  const either = async (kubeconfig: string, data?: string, file?: string): Promise<string | undefined> => {
    if (data !== undefined) return Buffer.from(data, 'base64').toString('utf8');
    const path = beside(kubeconfig, file);
    if (path === undefined) return undefined;
    return readFile(path, 'utf8').catch((error: unknown) => {
      throw new Error(`${kubeconfig}: ${errorText(error)}`, { cause: error });
    });
  };
  const [ca, cert, key, tokenText] = await Promise.all([
    either(clusterFile, cluster['certificate-authority-data'], cluster['certificate-authority']),
    either(userFile, user['client-certificate-data'], user['client-certificate']),
    either(userFile, user['client-key-data'], user['client-key']),
    either(userFile, undefined, user.tokenFile),
  ]);
  return identity({
    ca,
    cert,
    key,
    token: tokenText?.trim() ?? user.token,
    serverName: cluster['tls-server-name'],
    insecureSkipVerify: cluster['insecure-skip-tls-verify'],
  });
}
