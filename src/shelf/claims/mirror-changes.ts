import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { boardsWith, type MirrorRecord, withRecord } from '../../api/mirror-record.ts';
import type { Verdict } from '../../api/mirror-rules.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readMirror, type SeenVolume } from '../../client/read-mirror.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';

const LOOK_MS = 500;

/** A mirrored volume's record as it is now. @throws Error when there is none */
export async function mustReadMirror(client: ApiClient, volume: string): Promise<SeenVolume> {
  const seen = await readMirror(client, volume, Date.now());
  if (seen === undefined) throw new Error('the claim has no mirrored volume');
  return seen;
}

/** Applies a rule to the record, again when a board was faster. @throws Error with the rule's refusal */
export async function changeRecord(
  client: ApiClient,
  volume: string,
  rule: (seen: SeenVolume) => Verdict,
): Promise<void> {
  for (;;) {
    const seen = await mustReadMirror(client, volume);
    const record = rule(seen);
    if (typeof record === 'string') throw new Error(record);
    try {
      return void (await client.update(persistentVolumes, withRecord(seen.volume, record)));
    } catch (error) {
      if (!isReason(error, 'Conflict')) throw error;
    }
  }
}

/** Waits for work of the boards, which may take hours. @param needs boards that it cannot do without @throws Error when they are silent */
export async function untilRecord(
  client: ApiClient,
  volume: string,
  { isSo, needs }: { readonly isSo: (record: MirrorRecord) => boolean; readonly needs: readonly string[] },
): Promise<MirrorRecord> {
  for (; ; await sleep(LOOK_MS)) {
    const { record } = await mustReadMirror(client, volume);
    if (isSo(record)) return record;
    const running = (await client.list(nodes)).items.filter((node) => isConditionTrue(node, 'Ready'));
    const isUp = (board: string): boolean => running.some(({ metadata }) => metadata?.name === board);
    const silent = needs.find((board) => !isUp(board));
    if (silent !== undefined) throw new Error(`${silent} is silent`);
    if (!boardsWith(record, 'fresh').some(isUp)) throw new Error('no running board has a fresh copy');
  }
}
