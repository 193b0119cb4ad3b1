import { rm } from 'node:fs/promises';
import { exec } from './exec.ts';

/** systemd's slices, which are the cgroups of pods where the runtime has the systemd driver. */
export interface Slices {
  /** Starts the slice with these properties, as `MemoryMax=1024`. They last until the board restarts. */
  ensure(unit: string, properties: readonly string[]): Promise<void>;
  /** Stops the slice, and whatever still runs in it. */
  remove(unit: string): Promise<void>;
}

/** By systemctl. */
export const systemdSlices: Slices = {
  async ensure(unit, properties) {
    await exec(['systemctl', 'start', unit]);
    await exec(['systemctl', 'set-property', '--runtime', unit, ...properties]);
  },
  async remove(unit) {
    await exec(['systemctl', 'stop', unit]);
    // `systemctl revert` would do this too, and have systemd read all units anew.
    await rm(`/run/systemd/system.control/${unit}.d`, { recursive: true, force: true });
  },
};
