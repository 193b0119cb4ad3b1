import { canonicalCidr, isCidr } from '../api/address.ts';
import { type HomeNetworks, movedAddress } from '../api/moved-address.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { OwnAddress } from '../host/own-address.ts';
import type { BoardConfig } from './board-config.ts';

const FORMER_MAX = 16;

/**
 * The board's networks, from a file with one a line, the present one first. Writes only when the board is in another network than
 * last time, or `more` names one that it does not know.
 */
export async function noteNetworks(
  path: string,
  own: OwnAddress | string,
  more: readonly string[] = [],
): Promise<HomeNetworks> {
  const present = typeof own === 'string' ? own : canonicalCidr(`${own.address}/${own.prefixLength}`);
  const before = (await readFileIfThere(path)) ?? '';
  const former = [...new Set([...before.split('\n'), ...more])]
    .filter((one) => one !== present && isCidr(one))
    .slice(0, FORMER_MAX);
  const text = `${[present, ...former].join('\n')}\n`;
  // A full card must not keep the board from starting.
  if (text !== before) await writeFileAtomic(path, text).catch(() => undefined);
  return { present, former };
}

/** The settings with the floating address in the present network. */
export function inPresentNetwork(config: BoardConfig, networks: HomeNetworks): BoardConfig {
  const { apiAddress } = config;
  return apiAddress === undefined ? config : { ...config, apiAddress: movedAddress(apiAddress, networks) };
}
