import { join } from 'node:path';

/** Where everything that Bramble keeps on a board lies. */
export interface BoardFiles {
  readonly config: string;
  /** On control boards: the cluster's settings as the playbook wrote them last. */
  readonly networkSettings: string;
  /** That file as it was when the cluster last took it over. */
  readonly networkSettingsPublished: string;
  readonly data: string;
  readonly pki: string;
  readonly store: string;
  /** How this board's store member came to be: founder or joiner, and its peers then. */
  readonly storeMember: string;
  readonly tokens: string;
  /** There once the cluster has taken these tokens: they are not put there again, and no cluster is founded here again. */
  readonly tokensPublished: string;
  /** Addresses of API servers that worked last. */
  readonly apiServers: string;
  /** The networks that this board has been in. */
  readonly networks: string;
  /** In memory: see heard-boards.ts. */
  readonly heardBoards: string;
  readonly kubelet: string;
}

/** @param root `/` on a board; a folder in tests */
export function boardFiles(root = '/'): BoardFiles {
  const data = join(root, 'var/lib/bramble');
  return {
    config: join(root, 'etc/bramble/config.yaml'),
    networkSettings: join(root, 'etc/bramble/network.yaml'),
    networkSettingsPublished: join(data, 'network.yaml.published'),
    data,
    pki: join(data, 'pki'),
    store: join(data, 'store'),
    storeMember: join(data, 'store-member.json'),
    tokens: join(data, 'tokens.json'),
    tokensPublished: join(data, 'tokens.json.published'),
    apiServers: join(data, 'api-servers.json'),
    networks: join(data, 'networks'),
    heardBoards: join(root, 'run/bramble/heard-boards.json'),
    kubelet: join(root, 'var/lib/kubelet'),
  };
}

/** The key and certificate files of one identity below the pki folder. */
export function keyPair(files: BoardFiles, name: string): { readonly cert: string; readonly key: string } {
  return { cert: join(files.pki, `${name}.crt`), key: join(files.pki, `${name}.key`) };
}
