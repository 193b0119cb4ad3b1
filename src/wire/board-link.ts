import type { IncomingMessage, ServerResponse } from 'node:http';

/** Answers a GET of another board, whose name its certificate has proven. */
export type BoardHandler = (board: string, path: string, response: ServerResponse) => Promise<void>;

/** GET requests between the agents of two boards, over mutual TLS. */
export interface BoardLink {
  /** The other boards that are Ready. */
  boards(): readonly string[];
  /** The caller reads or destroys the response. @throws Error when the board does not begin to answer within seconds */
  get(board: string, path: string, signal: AbortSignal): Promise<IncomingMessage>;
  /** Sets who answers on this board. */
  handle(handler: BoardHandler): void;
}
