import { setTimeout as sleep } from 'node:timers/promises';
import { CallError } from '../../api/board-calls.ts';
import { isControlBoard } from '../../api/control-boards.ts';
import { errorText } from '../../api/error-text.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes } from '../../client/resources.ts';
import { callBoardAt, type ClientTls } from '../../provisioner/board-request.ts';
import { callControlBoard } from '../call-board.ts';
import type { Progress } from '../progress.ts';
import type { StoreMemberState } from './removal-plan.ts';
import { deleteNode, refuseCertificates } from './remove-board.ts';

interface RecoverOptions {
  /** Where the board is. No API server can say. */
  readonly address: string;
  /** An administrator's certificate. */
  readonly tls: ClientTls;
  readonly progress: Progress;
  /** Asked once, before anything is changed. Throws to refuse. */
  readonly agree: () => Promise<void>;
}

const SERVE_MS = 600_000;
const LOOK_MS = 2_000;

/** Makes the last control board a cluster again, after the majority was lost for good. @returns what is left to do */
export async function recoverStore(client: ApiClient, board: string, options: RecoverOptions): Promise<string> {
  const { address, progress } = options;
  const { signal } = new AbortController();
  const checkServerIdentity: ClientTls['checkServerIdentity'] = (_host, { subject }) =>
    subject.CN === `system:node:${board}` ? undefined : new Error(`it is not board ${board}`);
  const call = async <T>(name: string): Promise<T> =>
    callBoardAt<T>({ address, tls: { ...options.tls, checkServerIdentity } }, { name, body: {} }, signal).catch(
      (error: unknown) => {
        if (error instanceof CallError) throw error;
        throw new Error(
          `${board} does not answer at ${address} (${errorText(error)}): give its address with --address`,
          { cause: error },
        );
      },
    );
  const lost = await call<readonly string[]>('lost-members');
  if (lost.length > 0) {
    progress.say(`${board} has no majority: ${lost.join(', ')} do not answer.`);
    progress.say(`It goes on alone with what it holds. Changes that only the others had are lost.`);
    progress.say('The others must never start with their cards as they are: together they would be a second cluster.');
    await options.agree();
    await progress.stage(`make ${board} the only member`, async () => call('take-over'));
  }
  const members = await progress.stage('wait for the API', async () => untilServed(client));
  const gone = (await client.list(nodes)).items
    .filter(isControlBoard)
    .map(({ metadata }) => metadata?.name ?? '')
    .filter((name) => !members.some((member) => member.name === name));
  for (const name of gone) {
    await progress.stage(`remove ${name}`, async () => {
      await refuseCertificates(client, name);
      await deleteNode(client, name);
    });
  }
  if (gone.length === 0) return `${board} has a working store: nothing was to be done.`;
  return `${board} is a cluster again. New cards bring the others back: bramble flash ${gone.join(' ')}. See bramble status for their claims.`;
}

async function untilServed(client: ApiClient): Promise<readonly StoreMemberState[]> {
  const endMs = performance.now() + SERVE_MS;
  for (;;) {
    try {
      return await callControlBoard<readonly StoreMemberState[]>(client, { name: 'members' });
    } catch (error) {
      if (performance.now() > endMs) throw new Error(`the API does not answer: ${errorText(error)}`, { cause: error });
    }
    await sleep(LOOK_MS);
  }
}
