import { readFileSync } from 'node:fs';

/**
 * The address that each control board announced last, by the board's name. The agent writes the file, and store and server read it
 * when a member is not where it was. Anybody on the network can announce: an address is only a place to try TLS.
 */
export function readHeardBoards(path: string): ReadonlyMap<string, string> {
  try {
    return new Map(JSON.parse(readFileSync(path, 'utf8')) as [string, string][]);
  } catch {
    return new Map(); // nothing was heard yet
  }
}
