import { CallError, finishCall } from '../api/board-calls.ts';
import { readyControlBoards } from '../api/control-boards.ts';
import { errorText } from '../api/error-text.ts';
import { isReason } from '../api/status.ts';
import { COPIES_PORT } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { nodes } from '../client/resources.ts';

/** A call of api/board-calls.ts. */
interface BoardCall {
  readonly name: string;
  readonly body?: Readonly<Record<string, string>>;
}

/** Makes a call on a board through the API server. @throws CallError when the board refuses, StatusError when it is not reached */
export async function callBoard<T>(client: ApiClient, board: string, { name, body = {} }: BoardCall): Promise<T> {
  const post = async (path: string, fields: object): Promise<unknown> =>
    client.request('POST', `/api/v1/nodes/${board}:${COPIES_PORT}/proxy${path}`, fields);
  return finishCall<T>(post, name, body);
}

/** Makes a call on the first control board that answers. @param except a board that must not be asked */
export async function callControlBoard<T>(client: ApiClient, call: BoardCall, except?: string): Promise<T> {
  const names = readyControlBoards((await client.list(nodes)).items).map(({ metadata }) => metadata?.name ?? '');
  let why = 'none is up';
  for (const board of names.filter((name) => name !== except)) {
    try {
      return await callBoard<T>(client, board, call);
    } catch (error) {
      if (error instanceof CallError || isReason(error, 'Forbidden')) throw error;
      why = isReason(error, 'NotFound') ? `${board} runs an older release` : `${board}: ${errorText(error)}`;
    }
  }
  throw new Error(`no control board answers: ${why}`);
}
