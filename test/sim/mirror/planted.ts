import { boardsWith, type MirrorRecord } from '../../../src/api/mirror-record.ts';
import * as rules from '../../../src/api/mirror-rules.ts';
import type { SeenRecord } from '../../../src/api/mirror-rules.ts';
import type { Makeup, Slip } from './world.ts';

const SLIPS: readonly Slip[] = [
  'goes alone before the swap',
  'skips the swap when the record says stale',
  'does not flush the peer',
  'writes no note after a swap',
  'says fresh before the last pass',
  'forgets writes that the peer had not flushed',
  'ignores a restore during its swap',
  'carries on without a swap when it has the only fresh copy',
  'resumes without making the copies identical',
  'resumes without a board that is silent',
];

function changed(seen: SeenRecord, change: Partial<MirrorRecord>): SeenRecord {
  return { ...seen, record: { ...seen.record, ...change } };
}

const WRONG_RULES: Readonly<Record<string, Partial<typeof rules>>> = {
  'a stale copy takes over': {
    open: (seen, writer, note) => {
      const copies = seen.record.copies.map((copy) =>
        copy.state === 'stale' && copy.board === writer.board ? { ...copy, state: 'fresh' as const } : copy,
      );
      return rules.open(changed(seen, { copies }), writer, note);
    },
  },
  'a restarted part leaves the other copies fresh': {
    carryOn: (seen, writer) => rules.mark(seen, writer, writer.board, 'fresh'),
  },
  'an unclean stop passes for clean': { release: (seen, writer) => rules.release(seen, writer, 'clean') },
  'a fenced writer may mark copies': {
    mark: (seen, writer, board, state) => rules.mark(changed(seen, { writer }), writer, board, state),
    whyFenced: () => undefined,
  },
  'a restored record is believed': {
    open: (seen, writer, note) =>
      rules.open({ ...seen, revision: seen.record.epoch }, writer, { ...note, promised: 0 }),
    isInDoubt: () => false,
  },
  'a silent board is left out of the comparison': {
    settle: (seen, notes) => {
      const silent = boardsWith(seen.record, 'fresh', 'stale', 'partial').filter((board) => !notes.has(board));
      const nothing = rules.partialNote(seen.record);
      return rules.settle(seen, new Map([...notes, ...silent.map((board) => [board, nothing] as const)]));
    },
  },
  'a copy agrees to a resume after another writer': { whyNoResume: () => undefined },
  'a resume leaves out a copy that was being repaired': { resume: (note) => note?.record ?? 'not the last writer' },
  'a resumed copy keeps its session': { resumedNote: (note) => rules.resumedNote(note, note.session) },
  'copies made after the backup are overlooked': {
    settle: (seen, notes) =>
      rules.settle(seen, new Map([...notes].map(([board, note]) => [board, note && { ...note, boards: [] }]))),
  },
};

/** Bugs that the simulation must find, by name. */
export const PLANTED: ReadonlyMap<string, Makeup> = new Map<string, Makeup>([
  ...SLIPS.map((slip) => [slip, { rules, slip }] as const),
  ...Object.entries(WRONG_RULES).map(([name, wrong]) => [name, { rules: { ...rules, ...wrong } }] as const),
]);
