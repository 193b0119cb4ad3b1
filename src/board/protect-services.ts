import { exec } from '../host/exec.ts';
import type { Log } from '../process/log.ts';

/** Ten times systemd's default, and six times the weight of all pods on a board with four cores. */
const WEIGHT = 1000;

/**
 * Puts the board's services before its pods. The units' own weights count only among the services of system.slice; pods are
 * beside that slice. Pods still get all that the services leave. Nothing is written to the card.
 *
 * @param memoryBytes memory of the services that the kernel reclaims last
 */
export async function protectServices(memoryBytes: number, log: Log): Promise<void> {
  const properties = [`CPUWeight=${WEIGHT}`, `IOWeight=${WEIGHT}`, `MemoryLow=${memoryBytes}`];
  await exec(['systemctl', 'set-property', '--runtime', 'system.slice', ...properties]).catch((error: unknown) =>
    log.warn('the services of this board cannot be put before its pods', { error }),
  );
}
