import { certificateNotes, endText } from '../../api/certificate-notes.ts';
import { isEngineService } from '../../api/load-balancer.ts';
import type { Problem } from './shelf-status.ts';
import type { Shelf } from './shelf.ts';

/** Certificates of routes that are not renewed, and a home authority that may sign any name. The engines note both on their Service. */
export function certificateProblems({ services, nowMs }: Shelf): readonly Problem[] {
  const notes = services.filter(isEngineService).flatMap(certificateNotes);
  return [...new Map(notes.map((note) => [note.secret, note])).values()].map(({ secret, fault, why, notAfterMs }) => {
    if (fault === 'unconstrained')
      return {
        about: 'home authority',
        text: 'it may sign any name in the world, and devices that have it installed believe that',
        next: 'bramble home-authority replace, then install the new one on each device and remove the old',
      };
    const state = notAfterMs === undefined ? 'there is none yet' : `it ${endText(notAfterMs, nowMs)}`;
    const about = `certificate ${secret}`;
    return why === undefined
      ? {
          about,
          text: `${state}, and nobody has renewed it`,
          next: 'put a new one into the Secret, or look at the program that should',
        }
      : {
          about,
          text: `${state}, and the last order failed: ${why}`,
          next: 'see that the router forwards port 80 to the Ingress, or that the DNS hook works',
        };
  });
}
