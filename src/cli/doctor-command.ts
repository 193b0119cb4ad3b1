import { existsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import { print } from './print.ts';
import { conditionOf } from '../api/condition.ts';
import { errorText } from '../api/error-text.ts';
import { boardFiles } from '../bootstrap/board-files.ts';
import { nodes } from '../client/resources.ts';
import { execAny } from '../host/exec.ts';
import { silentLog } from '../process/log.ts';
import { openBoard } from '../board/board.ts';
import { nodeClient, openApiServers } from '../board/node-client.ts';
import { boardChecks, type Check, type Patient } from '../board/doctor/board-checks.ts';
import type { Advice } from '../health/health-rules.ts';
import { boardNamed, openBoards } from '../shelf/lifecycle/open-boards.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** What came of one check. */
export interface Diagnosis {
  readonly check: string;
  readonly state: 'ok' | 'mended' | 'wrong';
  readonly text?: string;
  readonly next?: string;
}

const CLUSTER_MS = 10_000;

/** Adds `bramble doctor`. */
export function registerDoctorCommand(program: Command): void {
  withClusterFlags(program.command('doctor'))
    .argument('[board]', 'a board of the cluster; without one, the board that this runs on, as root')
    .description('check what a board needs to be part of a cluster, and say what to do')
    .option('--fix', 'mend what can be mended without harm to pods')
    .option('--json', 'print it for programs')
    .action(async (name: string | undefined, flags: ClusterFlags & { fix?: true; json?: true }) => {
      const isToFix = flags.fix === true;
      const diagnoses = await (name === undefined ? examineHere(isToFix) : examineThere(name, flags, isToFix));
      const text = flags.json === true ? JSON.stringify(diagnoses, null, 2) : diagnoses.map(line).join('\n');
      print(text);
      if (diagnoses.some(({ state }) => state === 'wrong')) process.exitCode = 1;
    });
}

async function examineHere(isToFix: boolean): Promise<readonly Diagnosis[]> {
  const patient: Patient = {
    root: '/',
    files: boardFiles(),
    run: async (argv) => execAny(argv),
    diskUse: async () => {
      const { blocks, bavail } = await statfs('/');
      return 1 - bavail / blocks;
    },
    nowMs: Date.now(),
  };
  return examine([...boardChecks(patient), { name: 'the cluster knows this board', find: cluster }], isToFix);
}

async function examineThere(name: string, flags: ClusterFlags, isToFix: boolean): Promise<readonly Diagnosis[]> {
  const board = boardNamed(await withCluster(flags, 'doctor', openBoards), name);
  return JSON.parse(await board.doctor(isToFix)) as Diagnosis[];
}

/** Goes through all checks, and mends where it may. What is wrong after that is told as wrong. */
export async function examine(checks: readonly Check[], isToFix: boolean): Promise<readonly Diagnosis[]> {
  const diagnoses: Diagnosis[] = [];
  for (const { name, find, fix } of checks) {
    const trouble = await found(find);
    if (trouble === undefined) {
      diagnoses.push({ check: name, state: 'ok' });
      continue;
    }
    if (!isToFix || fix === undefined) {
      diagnoses.push({ check: name, state: 'wrong', ...trouble });
      continue;
    }
    const left = await fix().catch((error: unknown) => `it could not be mended: ${errorText(error)}`);
    const after = await found(find);
    if (after === undefined) diagnoses.push({ check: name, state: 'mended', text: trouble.text });
    else diagnoses.push({ check: name, state: 'wrong', text: after.text, next: left ?? after.next });
  }
  return diagnoses;
}

async function found(find: Check['find']): Promise<Advice | undefined> {
  return find().catch((error: unknown) => ({ text: errorText(error), next: 'try again as root: sudo bramble doctor' }));
}

/** Asks the cluster as this board's Node. */
async function cluster(): Promise<Advice | undefined> {
  if (!existsSync(join(boardFiles().pki, 'ca.crt')))
    return { text: 'it has not joined one yet', next: 'journalctl -u bramble-join says why' };
  const signal = AbortSignal.timeout(CLUSTER_MS);
  const board = await openBoard(silentLog, signal);
  const client = nodeClient(board, await openApiServers(board));
  try {
    const ready = conditionOf(await client.get(nodes, '', board.config.name, { signal }), 'Ready');
    if (ready?.status === 'True') return undefined;
    return { text: `its Node is not ready: ${ready?.message ?? ''}`, next: 'journalctl -u bramble-agent -n 50' };
  } catch (error) {
    const text = `no API server answers this board: ${errorText(error)}`;
    return { text, next: 'see that the control boards are on and in the same network' };
  } finally {
    client.close();
  }
}

function line({ check, state, text, next }: Diagnosis): string {
  if (state === 'ok') return `ok      ${check}`;
  if (state === 'mended') return `mended  ${check} (${text})`;
  return `WRONG   ${check}: ${text}\n        ${next}`;
}
