import { type Clock, systemClock } from '../process/clock.ts';
import { findOwnAddress, isCurrentAddress } from '../host/own-address.ts';
import { pauseInStep } from '../process/pause.ts';
import type { Runnable } from '../process/run-together.ts';
import type { Board } from './board.ts';

interface WatchAddressOptions {
  readonly address: string;
  /** Absent: that of the default route. */
  readonly interfaceName: string | undefined;
  readonly clock: Clock;
  /** A test's own. */
  readonly find?: () => Promise<string | undefined>;
  readonly isOwn?: (address: string) => boolean;
}

const CHECK_MS = 10_000;

/** What ends a part of the board when DHCP gives that another address; nothing where its configuration names the address. */
export function addressWatch({ address, config: { nodeAddress, interfaceName } }: Board): readonly Runnable[] {
  if (nodeAddress !== undefined) return [];
  return [{ run: async (signal) => watchAddress({ address, interfaceName, clock: systemClock }, signal) }];
}

/**
 * Ends with an error when DHCP gave the board another address: rules, routes, certificate, Node and store name the old one,
 * and all of them are right again after a start. An address that is away for a moment, as with a pulled cable, ends nothing.
 *
 * @throws Error
 */
export async function watchAddress(options: WatchAddressOptions, signal: AbortSignal): Promise<void> {
  const { address, interfaceName, clock } = options;
  const find = options.find ?? (async () => (await findOwnAddress(interfaceName))?.address);
  const isOwn = options.isOwn ?? isCurrentAddress;
  for (let seen: string | undefined; !signal.aborted;) {
    await pauseInStep(clock, CHECK_MS, signal);
    const now = signal.aborted || isOwn(address) ? undefined : await find();
    if (now !== undefined && now === seen)
      throw new Error(`the board's address was ${address} and is ${now} now: everything starts again with it`);
    seen = now;
  }
}
