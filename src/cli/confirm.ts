import { createInterface } from 'node:readline/promises';

/** Asks the person at the terminal. @throws Error unless the answer is yes */
export async function confirm(question: string): Promise<void> {
  if (!process.stdin.isTTY) throw new Error('nothing was changed: nobody can be asked here, so say --yes');
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  try {
    if (!/^y(es)?$/i.test((await terminal.question(`${question} [y/N] `)).trim()))
      throw new Error('nothing was changed');
  } finally {
    terminal.close();
  }
}
