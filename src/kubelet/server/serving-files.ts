import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Clock } from '../../process/clock.ts';
import { pauseInStep } from '../../process/pause.ts';
import { checkContext, type ServingContext } from '../../wire/https-server.ts';
import type { Log } from '../../process/log.ts';
import type { KubeletServerOptions } from '../kubelet-options.ts';

type ServingFiles = Pick<KubeletServerOptions, 'certFile' | 'keyFile' | 'clientCaFile'>;

/** Short: until the certificate that the cluster has signed is served, nobody reads logs. */
const CHECK_MS = 2000;

/** The files' contents, as soon as all are there and belong together; undefined when aborted before. */
export async function waitForServingFiles(
  files: ServingFiles,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  signal: AbortSignal,
): Promise<ServingContext | undefined> {
  let hasComplained = false;
  while (!signal.aborted) {
    try {
      const found = await read(files);
      checkContext(found);
      return found;
    } catch (error) {
      if (!hasComplained) log.warn('waiting for the serving certificate', { error: String(error) });
      hasComplained = true;
    }
    await pauseInStep(clock, CHECK_MS, signal);
  }
  return undefined;
}

/** Hands over what the files hold whenever that changes, until aborted. */
export async function watchServingFiles(
  files: ServingFiles,
  first: ServingContext,
  {
    clock,
    log,
    onChange,
  }: { readonly clock: Clock; readonly log: Log; readonly onChange: (context: ServingContext) => void },
  signal: AbortSignal,
): Promise<void> {
  let present = first;
  let readAs = '';
  while (!signal.aborted) {
    await pauseInStep(clock, CHECK_MS, signal);
    if (signal.aborted) return;
    const stamp = stampOf(files);
    if (stamp === readAs) continue;
    try {
      const found = await read(files);
      const isSame = found.cert === present.cert && found.key === present.key && found.ca[0] === present.ca[0];
      if (!isSame) checkContext(found);
      readAs = stamp;
      if (isSame) continue;
      onChange(found);
      present = found;
      log.info('the serving certificate was read again');
    } catch (error) {
      // Half replaced: the next look finds the key that belongs to the certificate.
      log.debug('the serving certificate cannot be read, the one before stays', { error: String(error) });
    }
  }
}

/** Moves when one of the files is replaced. In turn: what is asked every two seconds must not wake other threads. */
function stampOf({ certFile, keyFile, clientCaFile }: ServingFiles): string {
  const stats = [certFile, keyFile, clientCaFile].map((path) => statSync(path, { throwIfNoEntry: false }));
  return stats.map((stat) => `${stat?.ino} ${stat?.mtimeMs} ${stat?.size}`).join();
}

/** @throws Error when a file is missing */
async function read({ certFile, keyFile, clientCaFile }: ServingFiles): Promise<ServingContext> {
  const [cert, key, ca] = await Promise.all([certFile, keyFile, clientCaFile].map((path) => readFile(path, 'utf8')));
  return { cert: cert ?? '', key: key ?? '', ca: [ca ?? ''] };
}
