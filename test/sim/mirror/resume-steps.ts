/** A start without the API, in the order of src/mirror/. It reads no record, so it may happen whatever the store holds by then. */
import { boardsWith, type MirrorWriter } from '../../../src/api/mirror-record.ts';
import { freshNote } from '../../../src/api/mirror-rules.ts';
import { newPeer, swapAsWriter } from './board-steps.ts';
import type { Board, Peer, Session, Steps, World } from './world.ts';

/** The last writer borrows all other copies, and makes them identical to its own. */
export function* resume(world: World, board: Board): Steps {
  const { rules, slip } = world.makeup;
  const record = rules.resume(board.note);
  if (board.isBusy || board.session !== undefined || typeof record === 'string') return;
  board.isBusy = true;
  board.link = undefined;
  const writer = { board: board.name, session: `s${world.unique()}`, resumes: record.epoch };
  const peers = new Map<string, Peer>();
  let isAgreed = true;
  for (const name of boardsWith(record, 'fresh').filter((other) => other !== board.name)) {
    yield;
    const isSilent = world.oneIn(10);
    const peer = isSilent ? undefined : lend(world, world.board(name), writer);
    if (peer !== undefined) peers.set(name, peer);
    else if (!isSilent || slip !== 'resumes without a board that is silent') isAgreed = false;
  }
  for (const [name, { link }] of isAgreed && slip !== 'resumes without making the copies identical' ? peers : []) {
    const other = world.board(name);
    // Some of the pieces, then all, then the flush.
    for (const blocks of [world.random.below(2 ** 30), -1, 0]) {
      yield;
      isAgreed &&= other.link === link;
      if (isAgreed) other.image = (other.image & ~blocks) | (board.image & blocks);
      if (isAgreed && blocks === 0) other.flushed = other.image;
    }
  }
  board.isBusy = false;
  if (!isAgreed) return;
  board.session = { writer, peers, record, isWriting: false, isFrozen: false, isSwapping: false };
  world.counts.resumes += 1;
}

/** The API is back: the session puts its name into the record and into the other notes. */
export function* adopt(world: World, board: Board, session: Session): Steps {
  const { rules } = world.makeup;
  const { writer } = session;
  if (session.record.writer?.session === writer.session) return;
  if (!(yield* swapAsWriter(world, board, session, (seen) => rules.mark(seen, writer, board.name, 'fresh')))) return;
  world.counts.adoptions += 1;
  for (const [name, peer] of session.peers) {
    const [other, { link }] = [world.board(name), peer];
    if (!peer.isRequired || link === undefined || board.session !== session) continue;
    const note = freshNote(session.record, writer.session);
    yield;
    if (other.link !== link) continue;
    other.note = note;
    peer.base = writer.session;
  }
}

function lend(world: World, other: Board, writer: MirrorWriter): Peer | undefined {
  const { rules } = world.makeup;
  if (other.isBusy || other.session !== undefined || other.note === undefined) return undefined;
  if (rules.whyNoResume(other.note, writer) !== undefined) return undefined;
  other.note = rules.resumedNote(other.note, `r${world.unique()}`);
  other.link = world.unique();
  return { ...newPeer(), isRequired: true, link: other.link, base: other.note.session };
}
