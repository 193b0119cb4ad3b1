import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { badRequest, StatusError } from '../../api/status.ts';
import { type ControlKeys, readControlKeys } from '../../bootstrap/authorities.ts';
import { keyPair } from '../../bootstrap/board-files.ts';
import { type NextKeys, nextKeysFile } from '../../bootstrap/next-keys.ts';
import { writeFileAtomic } from '../../host/file.ts';
import { belongsTogether, certificatesIn, publicKeyHash, publicKeyOf, readCertificate } from '../../pki/pki.ts';
import type { KeyState } from '../../shelf/lifecycle/board-link.ts';
import { restartParts } from './restart-parts.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';
import { configWithoutToken, readTrials } from './trial.ts';

type Place = Pick<MaintenanceOptions, 'board' | 'root'>;

/** Where the board stands in a rotation. */
export async function readKeyState({ board: { files } }: Place): Promise<KeyState> {
  const caPem = await readFile(join(files.pki, 'ca.crt'), 'utf8');
  const signed = ['kubelet-client', 'kubelet-server'].map(async (name) => {
    const { cert, key } = keyPair(files, name);
    return belongsTogether(await readFile(cert, 'utf8'), await readFile(key, 'utf8'), caPem);
  });
  return {
    trusts: certificatesIn(caPem).map(publicKeyHash),
    isWaiting: existsSync(nextKeysFile(files)),
    isRenewed: (await Promise.all(signed)).every(Boolean),
  };
}

/** Leaves the keys for `bramble join`, and restarts the parts. @throws StatusError, with nothing changed, for keys that would lock it out */
export async function takeKeys(place: Place, order: Readonly<Record<string, unknown>>): Promise<void> {
  const { files } = place.board;
  if ((await readTrials(place)).trial !== undefined) throw new StatusError('Conflict', 'another change is on trial');
  const next = { caPem: String(order['caPem']), keys: order['keys'] } as NextKeys;
  const why = await whyUnfit(place, next).catch(() => 'they cannot be read');
  if (why !== undefined) throw badRequest(`it does not take these keys: ${why}`);
  // The token names the old authority: with it the board would look for another cluster.
  await writeFileAtomic(files.config, await configWithoutToken(place));
  await writeFileAtomic(nextKeysFile(files), JSON.stringify(next));
  await restartParts(place.board.config.role);
}

async function whyUnfit({ board: { files } }: Place, { caPem, keys }: NextKeys): Promise<string | undefined> {
  const { cert, key } = keyPair(files, 'kubelet-client');
  const [certPem, keyPem] = [await readFile(cert, 'utf8'), await readFile(key, 'utf8')];
  const authorities = certificatesIn(caPem);
  if (!authorities.some((one) => belongsTogether(certPem, keyPem, one))) return 'none has signed its own certificate';
  if (authorities.some((one) => readCertificate(one).notBeforeMs > Date.now()))
    return "its clock is behind your machine's";
  if ((keys === undefined) !== ((await readControlKeys(files)) === undefined)) return 'they are for another role';
  return keys === undefined || isWhole(keys, caPem) ? undefined : 'they do not belong together';
}

function isWhole({ cluster, store, frontProxy, serviceAccountKey }: ControlKeys, caPem: string): boolean {
  const arePairs = [cluster, store, frontProxy].every(({ certPem, keyPem }) =>
    belongsTogether(certPem, keyPem, certPem),
  );
  return arePairs && cluster.certPem === caPem && publicKeyOf(serviceAccountKey) !== '';
}
