/** A mounted volume outlives this part: its daemon holds the writes back, and the next process carries the session on. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { CopyPlace, MirrorRecord, MirrorWriter } from '../api/mirror-record.ts';
import { writeFileAtomic } from '../host/file.ts';
import { handoverFile } from '../host/mirror-part.ts';
import { type DaemonProcess, findProcess } from './daemon-process.ts';
import { snapshotFolder } from './snapshot.ts';
import { clearDaemonFolder, isSteady } from './volume-mount.ts';

/** All that the next process needs to know of a session. */
export interface Handover {
  readonly identity: MirrorWriter;
  /** As it was when the session began. */
  readonly record: MirrorRecord;
  readonly place: CopyPlace;
}

/** A session of an earlier process, with its running daemon. */
export interface LeftSession extends Handover {
  readonly process: DaemonProcess;
}

export async function saveHandover(runDir: string, volume: string, handover: Handover): Promise<void> {
  await writeFileAtomic(handoverFile(runDir, volume), JSON.stringify(handover));
}

export async function deleteHandover(runDir: string, volume: string): Promise<void> {
  await rm(handoverFile(runDir, volume), { force: true });
}

/**
 * Ends the daemons that an earlier process has left, and clears their folders, except those of volumes that are plainly
 * mounted. One that was being mounted, frozen or backed up is not carried on.
 *
 * @returns those sessions, by their volume
 */
export async function findLeftSessions(runDir: string): Promise<ReadonlyMap<string, LeftSession>> {
  const [daemons, handovers] = [join(runDir, 'daemons'), handoverFile(runDir, '')];
  for (const dir of [daemons, handovers]) await mkdir(dir, { recursive: true, mode: 0o700 });
  const sessions = new Map<string, LeftSession>();
  for (const volume of await readdir(handovers)) {
    const session = volume.startsWith('.') ? undefined : await steadySession(runDir, volume);
    if (session === undefined) await deleteHandover(runDir, volume);
    else sessions.set(volume, session);
  }
  const kept = new Set(sessions.values().map(({ identity }) => identity.session));
  const others = (await readdir(daemons)).filter((name) => !kept.has(name)).map((name) => join(daemons, name));
  for (const process of others.flatMap((dir) => findProcess(dir) ?? [])) {
    process.output.resume();
    process.signal('SIGKILL');
    await process.exited;
  }
  for (const dir of others) await clearDaemonFolder(dir);
  return sessions;
}

async function steadySession(runDir: string, volume: string): Promise<LeftSession | undefined> {
  const handover = JSON.parse(await readFile(handoverFile(runDir, volume), 'utf8')) as Handover;
  const dir = join(runDir, 'daemons', handover.identity.session);
  const process = isSteady(dir) && !existsSync(snapshotFolder(runDir, volume)) ? findProcess(dir) : undefined;
  return process && { ...handover, process };
}
