import { readFile, stat } from 'node:fs/promises';
import { decodeText } from '../api/decode-text.ts';
import type { Log } from '../process/log.ts';

const LOOK_MS = 10_000;

/**
 * What a file says; it is looked at again when somebody asks and some time has gone by. A wrong file changes nothing.
 * @throws Error when it is wrong at first
 */
export async function followFile<T>(path: string, parse: (text: string) => T, log: Log): Promise<() => T> {
  const read = async (): Promise<T> => parse(decodeText(await readFile(path)));
  const changed = async (): Promise<number> => (await stat(path)).mtimeMs;
  let [value, changedMs, lookedMs] = [await read(), await changed(), performance.now()];
  const look = async (): Promise<void> => {
    const nowMs = await changed();
    if (nowMs === changedMs) return;
    changedMs = nowMs;
    value = await read();
    log.info('took over a changed configuration', { path });
  };
  return () => {
    if (performance.now() - lookedMs > LOOK_MS) {
      lookedMs = performance.now();
      look().catch((error: unknown) => log.warn('cannot take over a changed configuration', { path, error }));
    }
    return value;
  };
}
