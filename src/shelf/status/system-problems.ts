import { SYSTEM_UPDATE_FAILURE } from '../../api/system-updates.ts';
import type { Problem } from './shelf-status.ts';
import type { Shelf } from './shelf.ts';

/** Weekly updates of the boards' system that stopped. */
export function systemProblems({ nodes }: Shelf): readonly Problem[] {
  return nodes
    .flatMap(({ metadata }) => metadata?.annotations?.[SYSTEM_UPDATE_FAILURE] ?? [])
    .map((why) => ({
      about: 'system updates',
      text: `the last one stopped: ${why}`,
      next: 'bramble upgrade --system',
    }));
}
