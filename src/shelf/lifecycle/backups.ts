import { mkdtemp, open, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readyControlBoards } from '../../api/control-boards.ts';
import { errorText } from '../../api/error-text.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes } from '../../client/resources.ts';
import { readCopySettings } from '../../provisioner/copy-target.ts';
import { callBoard, callControlBoard } from '../call-board.ts';
import { copyAndWait } from '../claims/claim-copies.ts';
import { readClaimObjects, summarizeClaims } from '../claims/claim-list.ts';
import type { Progress } from '../progress.ts';
import { readRecoveryFile } from './recovery-file.ts';

/** Copies the store on each control board, and each claim that has a schedule. @returns how many failed */
export async function copyAllNow(client: ApiClient, progress: Progress): Promise<number> {
  const ofStore = (await controlBoards(client)).map((board): Task => [
    `store of ${board}`,
    async () => callBoard<string>(client, board, { name: 'copy-store' }),
  ]);
  const ofClaims = summarizeClaims(await readClaimObjects(client))
    .filter(({ schedule }) => schedule !== null)
    .map(({ namespace, name }): Task => [
      `claim ${namespace}/${name}`,
      async () => `copied as ${await copyAndWait(client, namespace, name)}`,
    ]);
  return runAll([...ofStore, ...ofClaims], progress);
}

/** Restores the last copy of the store and of each claim that has or wants copies, into a scratch place. @returns how many failed */
export async function checkBackups(client: ApiClient, progress: Progress): Promise<number> {
  const ofStore = (await controlBoards(client)).map((board): Task => [
    `store of ${board}`,
    async () => callBoard<string>(client, board, { name: 'check-store' }),
  ]);
  const claims = summarizeClaims(await readClaimObjects(client));
  const isCopied = ({ schedule, lastCopy }: (typeof claims)[number]): boolean => (schedule ?? lastCopy) !== null;
  const ofClaims = claims.filter(isCopied).map(({ namespace, name }): Task => {
    const call = { name: 'check-claim', body: { namespace, claim: name } };
    return [`claim ${namespace}/${name}`, async () => callControlBoard<string>(client, call)];
  });
  const failures = await runAll([...ofStore, ...ofClaims], progress);
  const others = claims.filter((claim) => !isCopied(claim)).map(({ namespace, name }) => `${namespace}/${name}`);
  if (others.length > 0) progress.say(`These claims ask for no copies: ${others.join(', ')}`);
  return failures;
}

/** Fetches a new recovery file. It takes the place of an older one only when it is whole and opens. @returns its size */
export async function saveRecoveryFile(client: ApiClient, path: string, progress: Progress): Promise<number> {
  const { password } = await readCopySettings(client, new AbortController().signal);
  const [board = ''] = await controlBoards(client);
  const aside = `${path}.part`;
  const file = await open(aside, 'w', 0o600);
  try {
    const size = await progress.stage(`make it on ${board}`, async () =>
      callBoard<number>(client, board, { name: 'offer-recovery' }),
    );
    await progress.stage('fetch it', async (note) => {
      for (let offset = 0; offset < size;) {
        const call = { name: 'recovery-part', body: { offset: String(offset) } };
        const part = Buffer.from(await callBoard<string>(client, board, call), 'base64');
        if (part.length === 0) throw new Error('the file has changed meanwhile: run the command again');
        await file.writeFile(part);
        offset += part.length;
        note(`${Math.floor((offset / size) * 100)} %`);
      }
      await file.sync();
    });
    await progress.stage('open it', async () =>
      withScratch(async (folder) => readRecoveryFile(aside, { password, snapshot: join(folder, 'store.db') })),
    );
    await rename(aside, path);
    await callBoard(client, board, { name: 'recovery-saved' });
    return size;
  } finally {
    await file.close();
    await rm(aside, { force: true });
  }
}

/** Runs with a private folder that is removed afterwards. */
export async function withScratch<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-recovery-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

type Task = readonly [title: string, run: () => Promise<string>];

/** One failure stops no other. */
async function runAll(tasks: readonly Task[], progress: Progress): Promise<number> {
  let failures = 0;
  for (const [title, run] of tasks) {
    try {
      progress.say(`    ${await progress.stage(title, run)}`);
    } catch (error) {
      failures += 1;
      progress.say(`    FAILED: ${errorText(error)}`);
    }
  }
  return failures;
}

async function controlBoards(client: ApiClient): Promise<readonly string[]> {
  const names = readyControlBoards((await client.list(nodes)).items).map(({ metadata }) => metadata?.name ?? '');
  if (names.length === 0) throw new Error('no control board is Ready');
  return names;
}
