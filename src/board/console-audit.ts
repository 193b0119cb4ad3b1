import { unescape } from 'node:querystring';
import type { ApiClient } from '../client/api-client.ts';
import { coreEvents } from '../client/resources.ts';
import { rfc3339 } from '../api/time.ts';
import type { ConsoleAudit } from '../kubelet/server/board-console.ts';
import type { Board } from './board.ts';

/** Writes each console into the board's journal, and as an Event of its Node. No recorder: that would merge and drop Events. */
export function consoleAudit({ config: { name }, log }: Board, client: ApiClient): ConsoleAudit {
  return (encoded, what) => {
    const user = unescape(encoded);
    log.part('console').info(`a console was ${what}`, { user });
    const now = rfc3339(Date.now());
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { namespace: 'default', generateName: `${name}.console-` },
      involvedObject: { kind: 'Node', name, uid: name },
      type: 'Normal',
      reason: what === 'opened' ? 'ConsoleOpened' : 'ConsoleClosed',
      message: `The console of ${user} was ${what}`,
      source: { component: 'kubelet', host: name },
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    } as const;
    client.create(coreEvents, event).catch((error: unknown) => log.warn('no Event tells of a console', { error }));
  };
}
