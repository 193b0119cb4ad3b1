import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import type { Command } from 'commander';

/** Adds --password-file to a command that opens a recovery file. */
export function withPasswordFlag(command: Command): Command {
  return command.option('--password-file <file>', 'has the password of the recovery file (default: it is asked for)');
}

/** The password of a recovery file: from the file of --password-file, or typed unseen. */
export async function readPassword({ passwordFile }: { readonly passwordFile?: string }): Promise<string> {
  if (passwordFile !== undefined) return (await readFile(passwordFile, 'utf8')).trim();
  if (!process.stdin.isTTY) throw new Error('nobody can be asked for the password here: give --password-file');
  process.stderr.write('The password of the copies: ');
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: nowhere, terminal: true });
  try {
    return (await terminal.question('')).trim();
  } finally {
    terminal.close();
    process.stderr.write('\n');
  }
}
