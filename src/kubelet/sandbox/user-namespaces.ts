import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type IdMapping, NAMESPACE_MODE, type UserNamespace } from '../../host/cri/cri-config.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { type KubeletPaths, podDir } from '../kubelet-paths.ts';

/** The file `userns` in a pod's folder, as upstream's kubelet writes it. */
interface Mappings {
  readonly uidMappings: readonly IdMapping[];
  readonly gidMappings: readonly IdMapping[];
}

const IDS_PER_POD = 65_536;
/** Above the ranges that useradd and systemd give out. Upstream begins at 65536, within that of a board's first user. */
const FIRST_ID = 0x7000_0000;

/**
 * Gives each pod with `hostUsers: false` ids of the board that nobody else has (KEP-127). The pods' folders are the only
 * record: a range outlasts restarts, and is free again when its folder has gone.
 */
export class UserNamespaces {
  readonly #paths: KubeletPaths;
  /** The last allocation; one waits for the other. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(paths: KubeletPaths) {
    this.#paths = paths;
  }

  async of(uid: string): Promise<UserNamespace> {
    const found = this.#turn.then(async () => (await this.#read(uid)) ?? this.#allocate(uid));
    this.#turn = found.catch(() => undefined); // its own caller hears of it
    const { uidMappings: uids, gidMappings: gids } = await found;
    return { mode: NAMESPACE_MODE.pod, uids, gids };
  }

  async #allocate(uid: string): Promise<Mappings> {
    const folder = podDir(this.#paths, uid);
    await mkdir(folder, { recursive: true, mode: 0o750 });
    const taken = new Set<number | undefined>();
    for (const other of await readdir(dirname(folder), { withFileTypes: true }))
      if (other.isDirectory()) taken.add((await this.#read(other.name))?.uidMappings[0]?.hostId);
    let hostId = FIRST_ID;
    while (taken.has(hostId)) hostId += IDS_PER_POD;
    const range = [{ hostId, containerId: 0, length: IDS_PER_POD }];
    const mappings = { uidMappings: range, gidMappings: range };
    await writeFileAtomic(join(folder, 'userns'), JSON.stringify(mappings));
    return mappings;
  }

  async #read(uid: string): Promise<Mappings | undefined> {
    const text = await readFileIfThere(join(podDir(this.#paths, uid), 'userns'));
    return text === undefined ? undefined : (JSON.parse(text) as Mappings);
  }
}
