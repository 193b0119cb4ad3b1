import { existsSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '../../host/disk.ts';
import { writeFileAtomic } from '../../host/file.ts';

/** The witnesses of each sole pod that this board holds, by uid. A change has reached the disk when it settles. */
export interface SolePodRecords {
  read(): Promise<ReadonlyMap<string, readonly string[]>>;
  put(uid: string, witnesses: readonly string[]): Promise<void>;
  remove(uid: string): Promise<void>;
}

/** A file for each pod, named by its uid, with a witness on each line. Removing one needs no room on the card. */
export function solePodRecordsIn(folder: string): SolePodRecords {
  return {
    async read() {
      const uids = (await readdir(folder).catch(() => [])).filter((name) => !name.startsWith('.'));
      const lines = async (uid: string): Promise<[string, string[]]> => [
        uid,
        (await readFile(join(folder, uid), 'utf8')).split('\n').filter((line) => line !== ''),
      ];
      return new Map(await Promise.all(uids.map(lines)));
    },
    put: async (uid, witnesses) => writeFileAtomic(join(folder, uid), `${witnesses.join('\n')}\n`),
    async remove(uid) {
      await rm(join(folder, uid), { force: true });
      if (existsSync(folder)) await syncFolder(folder); // a full card may never have got it
    },
  };
}
