import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Autonomy } from '../autonomy/autonomy.ts';
import { keyPair } from '../bootstrap/board-files.ts';
import type { ApiClient } from '../client/api-client.ts';
import { publicKeyHash } from '../pki/pki.ts';
import { systemClock } from '../process/clock.ts';
import type { Board } from './board.ts';

/** A Raspberry Pi's is in its chip, not on its card. */
const SERIAL_NUMBER = '/sys/firmware/devicetree/base/serial-number';

/** What lets this board's agent work without the API. */
export async function openAutonomy({ config, files, address, log }: Board, client: ApiClient): Promise<Autonomy> {
  const ca = join(files.pki, 'ca.crt');
  const serial = await readFile(SERIAL_NUMBER, 'utf8').catch(() => '');
  return new Autonomy({
    client,
    nodeName: config.name,
    address,
    files: { ca, client: keyPair(files, 'kubelet-client'), server: keyPair(files, 'kubelet-server') },
    dataDir: files.data,
    boundTo: [publicKeyHash(await readFile(ca)), config.name, serial].join(' '),
    savesSecrets: config.saveSecrets,
    clock: systemClock,
    log: log.part('autonomy'),
  });
}
