/** The steps of src/mirror/, in the same order, over the product's rules. */
import { boardsWith, copyOn } from '../../../src/api/mirror-record.ts';
import type { CopyNote, SeenRecord, Verdict } from '../../../src/api/mirror-rules.ts';
import { type Board, fail, type Peer, type Session, type Steps, type World } from './world.ts';

/** Opens the volume on a board, or compares notes when the record is in doubt. */
export function* open(world: World, board: Board): Steps {
  if (board.isBusy || board.session !== undefined || copyOn(world.record, board.name) === undefined) return;
  const { rules } = world.makeup;
  if (rules.isInDoubt(world.read(), board.note)) {
    yield* settle(world);
    return;
  }
  board.isBusy = true;
  if (world.record.content === 'blank' && board.note === undefined) board.note = rules.partialNote(world.record);
  const { note } = board;
  const writer = { board: board.name, session: `s${world.unique()}` };
  const wasUnclean = world.record.content === 'unclean';
  const record = note === undefined ? undefined : yield* world.swap((seen) => rules.open(seen, writer, note));
  if (typeof record === 'object') {
    board.link = undefined;
    yield;
    board.note = rules.writerNote(record, writer.session);
    const others = boardsWith(record, 'fresh').filter((name) => name !== board.name);
    const peers = new Map(others.map((name) => [name, { ...newPeer(), isRequired: true, base: note?.session }]));
    board.session = { writer, peers, record, isWriting: false, isFrozen: true, isSwapping: false };
    world.counts[wasUnclean ? 'takeovers' : 'opens'] += 1;
    const { session } = board;
    board.isBusy = false;
    for (const [name, peer] of peers) yield* linkFresh(world, board, name, peer);
    session.isFrozen = false;
  } else board.isBusy = false;
}

/** The part's next process goes on with the session of a daemon that has outlived it. It knows nothing of the other copies. */
export function* carryOn(world: World, board: Board, { writer, record }: Session): Steps {
  const session: Session = { writer, record, peers: new Map(), isWriting: false, isFrozen: true, isSwapping: false };
  const { rules, slip } = world.makeup;
  const rule = (seen: SeenRecord): Verdict => rules.carryOn(seen, writer);
  board.session = session;
  const hasOthers = boardsWith(world.record, 'fresh').length > 1;
  if (hasOthers || slip !== 'carries on without a swap when it has the only fresh copy')
    while (board.session === session && !(yield* swapAsWriter(world, board, session, rule)));
  if (board.session === session) world.counts.restarts += 1;
  session.isFrozen = false;
}

/** A write and its fsync. */
export function* write(world: World, board: Board): Steps {
  const { session } = board;
  if (session === undefined || session.isWriting || session.isFrozen || world.writes === 30) return;
  const { slip } = world.makeup;
  const bit = 1 << world.writes++;
  session.isWriting = true;
  const before = world.acknowledged;
  const isLocalFirst = world.oneIn(2);
  if (isLocalFirst) board.image |= bit;
  for (const peer of session.peers.values()) peer.behind |= bit;
  for (const [name, peer] of session.peers) {
    const other = world.board(name);
    const isUp = (): boolean => peer.link !== undefined && other.link === peer.link;
    yield;
    if (!peer.isRequired) continue;
    if (isUp()) other.image |= bit;
    if (isUp() && slip === 'forgets writes that the peer had not flushed') peer.behind &= ~bit;
    yield;
    if (isUp() && slip !== 'does not flush the peer') other.flushed = other.image;
    yield;
    if (isUp()) peer.behind &= ~bit;
    else yield* drop(world, board, session, name);
  }
  if (board.session !== session) return;
  board.flushed = board.image |= bit;
  yield;
  if (board.session !== session) return;
  // An acknowledgement may arrive after a takeover, but no write that began after another writer's.
  if ((board.image & before) !== before) fail(`two writers: ${board.name} is acknowledged`);
  world.acknowledged |= bit;
  session.isWriting = false;
}

/** Brings a copy that is not fresh in line, and has it count again. */
export function* repair(world: World, board: Board, name: string): Steps {
  const { session } = board;
  if (session === undefined || name === board.name || session.isFrozen) return;
  const { rules, slip } = world.makeup;
  const peer = session.peers.get(name) ?? newPeer();
  if (peer.isRequired || peer.link !== undefined) return;
  session.peers.set(name, peer);
  peer.link = -1;
  const other = world.board(name);
  const mark = (state: 'partial' | 'fresh') => (seen: SeenRecord) => rules.mark(seen, session.writer, name, state);
  const was = (yield* swapAsWriter(world, board, session, mark('partial'))) ? yield* link(world, session, other) : null;
  const isUp = (): boolean => board.session === session && was !== null && other.link === was.link;
  if (slip === 'says fresh before the last pass' && isUp()) yield* swapAsWriter(world, board, session, mark('fresh'));
  while (isUp() && (session.isWriting || session.isFrozen)) yield;
  if (!isUp()) {
    peer.link = undefined;
    return;
  }
  session.isFrozen = true;
  const blocks = peer.base !== undefined && was?.session === peer.base ? peer.behind : -1;
  other.image = (other.image & ~blocks) | (board.image & blocks);
  yield;
  session.isFrozen = false;
  if (!isUp()) {
    peer.link = undefined;
    return;
  }
  other.flushed = other.image;
  if (other.image !== board.image) fail(`the repaired copy on ${name} differs`);
  Object.assign(peer, { isRequired: true, link: was?.link, behind: 0, base: session.writer.session });
  const note = rules.freshNote(session.record, session.writer.session);
  yield;
  if (!isUp()) return;
  other.note = note;
  const isSame = (seen: SeenRecord): Verdict => (peer.link === was?.link ? mark('fresh')(seen) : 'lost');
  if (yield* swapAsWriter(world, board, session, isSame)) world.counts.repairs += 1;
}

/** Ends the daemon, and gives the volume up. */
export function* close(world: World, board: Board): Steps {
  const { session } = board;
  if (session === undefined || session.isWriting || session.isFrozen || board.isBusy) return;
  session.isFrozen = true;
  board.flushed = board.image;
  for (const [name, peer] of session.peers) {
    const other = world.board(name);
    yield;
    if (peer.link !== undefined && other.link === peer.link) other.flushed = other.image;
    else yield* drop(world, board, session, name);
  }
  if (board.session !== session) return;
  board.session = undefined;
  yield* world.swap((seen) => {
    const { writer } = seen.record;
    const content = writer?.session === session.writer.session ? 'clean' : 'unclean';
    const isOurs = writer?.board === board.name && board.session === undefined && !board.isBusy;
    return isOurs ? world.makeup.rules.release(seen, writer, content) : 'not ours';
  });
}

/** Has a lost peer marked stale, and only then goes on without it. */
export function* drop(world: World, board: Board, session: Session, name: string): Steps {
  const { rules, slip } = world.makeup;
  const peer = session.peers.get(name);
  if (peer?.isRequired !== true) return;
  peer.link = undefined;
  const isSkipped =
    slip === 'goes alone before the swap' ||
    (slip === 'skips the swap when the record says stale' && copyOn(world.record, name)?.state !== 'fresh');
  const stale = (seen: SeenRecord): Verdict => rules.mark(seen, session.writer, name, 'stale');
  if (!isSkipped) while (board.session === session && !(yield* swapAsWriter(world, board, session, stale)));
  if (peer.link === undefined) peer.isRequired = false;
}

export function* swapAsWriter(
  world: World,
  board: Board,
  session: Session,
  rule: (seen: SeenRecord) => Verdict,
): Steps<boolean> {
  while (session.isSwapping && board.session === session) yield;
  if (board.session !== session) return false;
  session.isSwapping = true;
  const { rules, slip } = world.makeup;
  const record = yield* world.swap(rule);
  const isStored = typeof record === 'object' && board.session === session;
  if (isStored) session.record = record;
  if (isStored && slip !== 'writes no note after a swap') board.note = rules.writerNote(record, session.writer.session);
  const isFenced = typeof record === 'string' && rules.whyFenced(world.read(), session.writer) !== undefined;
  if (isFenced && board.session === session) board.session = undefined;
  session.isSwapping = false;
  return isStored;
}

function* linkFresh(world: World, board: Board, name: string, peer: Peer): Steps {
  const { session } = board;
  if (session === undefined) return;
  const other = world.board(name);
  const was = yield* link(world, session, other);
  if (was === null || was.session !== peer.base) {
    yield* drop(world, board, session, name);
    return;
  }
  if (board.session === session && other.image !== board.image) fail(`the fresh copy on ${name} differs`);
  Object.assign(peer, { link: was.link, base: session.writer.session });
  const note = world.makeup.rules.freshNote(session.record, session.writer.session);
  yield;
  if (other.link === was.link) other.note = note;
}

function* link(world: World, { writer }: Session, other: Board): Steps<{ link: number; session: string } | null> {
  yield;
  const { rules } = world.makeup;
  const seen = world.read();
  if (other.isBusy || other.session !== undefined || world.oneIn(10)) return null;
  if (rules.whyNoLink(seen, { board: writer.board, session: writer.session }, other.name, other.note) !== undefined)
    return null;
  const { session = '' } = other.note ?? {};
  if (copyOn(seen.record, other.name)?.state === 'partial') other.note = { ...rules.partialNote(seen.record), session };
  other.link = world.unique();
  return { link: other.link, session };
}

function* settle(world: World): Steps {
  const { rules } = world.makeup;
  const { version } = world;
  const seen = world.read();
  const notes = new Map<string, CopyNote | null>();
  for (const name of boardsWith(seen.record, 'fresh', 'stale', 'partial')) {
    yield;
    const other = world.board(name);
    if (other.isBusy || other.session !== undefined || world.oneIn(6)) continue;
    other.link = undefined;
    notes.set(name, other.note ?? null);
  }
  yield;
  const record = rules.settle(seen, notes);
  if (typeof record === 'object' && world.put(version, record)) world.counts.settles += 1;
}

export function newPeer(): Peer {
  return { isRequired: false, link: undefined, behind: 0, base: undefined };
}
