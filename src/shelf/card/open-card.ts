import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { errorText } from '../../api/error-text.ts';
import { exec } from '../../host/exec.ts';

/** What is written, by places. */
export interface Card {
  readonly bytes: number;
  write(data: Buffer, at: number): Promise<void>;
  /** Fills the buffer. */
  read(buffer: Buffer, at: number): Promise<void>;
  /** Has all that was written reach the card, and what is read next come from there and not from memory. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** @param path a disk, or a file in its place @throws Error that says what to do */
export async function openCard(path: string, bytes: number): Promise<Card> {
  // Linux refuses a disk that is mounted or used otherwise.
  const file = await open(path, constants.O_RDWR | constants.O_EXCL).catch((error: unknown) => {
    throw new Error(whyNot(path, error), { cause: error });
  });
  const isDisk = process.platform === 'linux' && (await file.stat()).isBlockDevice();
  return {
    bytes,
    async write(data, at) {
      for (let done = 0; done < data.length;)
        done += (await file.write(data, done, data.length - done, at + done)).bytesWritten;
    },
    read: async (buffer, at) => {
      const length = await readWhole(file, buffer, at);
      if (length < buffer.length) throw new Error(`it ends after ${at + length} bytes`);
    },
    async flush() {
      await file.datasync();
      // macOS reads raw disks without memory in between.
      if (isDisk) await exec(['blockdev', '--flushbufs', path]);
    },
    close: async () => file.close(),
  };
}

/** Fills the buffer as far as the file goes. Gives how far. */
export async function readWhole(file: FileHandle, buffer: Buffer, at: number): Promise<number> {
  for (let done = 0; ;) {
    const { bytesRead } = await file.read(buffer, done, buffer.length - done, at + done);
    done += bytesRead;
    if (bytesRead === 0 || done === buffer.length) return done;
  }
}

function whyNot(path: string, error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  switch (code) {
    case 'EACCES':
    case 'EPERM':
      return `${path} may be written by root alone: run this with sudo`;
    case 'EBUSY':
      return `${path} is in use: something on it is mounted`;
    case 'EROFS':
      return `${path} is locked against writing: see the slide on the card's side`;
    case 'ENOENT':
    case 'ENXIO':
    case 'ENOMEDIUM':
      return `there is no card at ${path}`;
    default:
      return errorText(error);
  }
}
