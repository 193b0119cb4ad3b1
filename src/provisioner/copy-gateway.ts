import { randomBytes } from 'node:crypto';
import { VOLUME_NODE } from '../api/local-volume.ts';
import { copyBoards } from '../api/mirror-record.ts';
import { endsCertificate, removalOf } from '../api/removed-boards.ts';
import { copiesOf } from '../api/volume-copies.ts';
import { findObject } from '../client/find-object.ts';
import { configMaps, persistentVolumes } from '../client/resources.ts';
import { Turns } from '../process/turns.ts';
import type { Caller, Calls } from './call-server.ts';
import type { Grant } from './copy-access.ts';
import { relayTo, type Relay } from './copy-relay.ts';
import { type CopyUse, mayRequest, passwordFor, repositoryFor } from './copy-rights.ts';
import { RELAY_PATH } from './copy-server.ts';
import { type CopyTargetOptions, targetsToRead, targetToWrite } from './copy-target.ts';
import { end, type RestExchange } from './rest-folder.ts';
import { CopyError, type FoundCopy, isRepository, listAllCopies, shareRepository } from './restic.ts';

/** One board's leave to use one repository through this board. */
interface Ticket {
  readonly board: string;
  readonly notBeforeMs: number;
  readonly use: CopyUse;
  /** Board, use and repository: a new ticket with the same takes this one's place. */
  readonly key: string;
  readonly relay: Relay;
  usedMs: number;
}

/** A ticket ends when it has not been used for longer than a pod's hook may take. */
const IDLE_MS = 3_600_000;

/**
 * A control board's gate to the copies. A board gets a password that opens the repository of its own volume's claim alone, and
 * its requests pass through here: so it holds neither the owner's password nor the keys of the place.
 */
export class CopyGateway {
  readonly #options: CopyTargetOptions;
  readonly #tickets = new Map<string, Ticket>();
  /** Each restic takes some 100 MB to try a password. */
  readonly #turns = new Turns();

  constructor(options: CopyTargetOptions) {
    this.#options = options;
  }

  /** `grant` for boards, `copies` for `bramble claim copies`. */
  get calls(): Calls {
    return {
      grant: {
        callers: ['board'],
        run: async ({ volume = '', use }, caller, signal) =>
          this.#grant(caller, volume, use === 'write' ? 'write' : 'read', signal),
      },
      copies: {
        callers: ['api', 'administrator'],
        run: async ({ namespace = '', claim = '' }, _caller, signal) => {
          const found = await this.find(copiesOf(namespace, claim), signal);
          return found.map(({ id, time, repository }) => ({ id, time, place: repository.place }));
        },
      },
    };
  }

  /** All copies of this name, oldest first. */
  async find(copies: string, signal: AbortSignal): Promise<readonly FoundCopy[]> {
    if (!/^[a-z0-9][a-z0-9._-]*$/.test(copies)) throw new CopyError(`"${copies}" is no name of a claim`);
    const targets = await targetsToRead(this.#options, copies, signal);
    return this.#turns.run('restic', async () => {
      const [first] = targets;
      const isThere = first !== undefined && (first.isOnShelf || (await isRepository(first, signal)));
      return isThere ? listAllCopies(targets, signal) : [];
    });
  }

  /** Passes a request below RELAY_PATH on. The path's repository is the ticket. */
  async relay(exchange: RestExchange, caller: Caller): Promise<void> {
    const { request, response, path } = exchange;
    this.#forget(({ usedMs }) => performance.now() - usedMs > IDLE_MS);
    const ticket = this.#tickets.get(path.repository);
    const isOwn = caller.kind === 'board' && caller.name === ticket?.board && caller.notBeforeMs === ticket.notBeforeMs;
    if (!isOwn || !mayRequest(ticket.use, request.method ?? '', path.type)) return end(response, 403);
    ticket.usedMs = performance.now();
    return ticket.relay(exchange);
  }

  async #grant(caller: Caller, volumeName: string, use: CopyUse, signal: AbortSignal): Promise<readonly Grant[]> {
    const { client, identity } = this.#options;
    const { name: board, notBeforeMs } = caller;
    if (endsCertificate(await findObject(client, configMaps, removalOf(board)), notBeforeMs))
      throw new CopyError(`board ${board} was removed from the cluster`);
    const { items } = await client.list(persistentVolumes, { signal });
    const volume = items
      .filter((one) => one.metadata?.labels?.[VOLUME_NODE] === board || copyBoards(one).includes(board))
      .find(({ metadata }) => metadata?.name === volumeName);
    const copies = volume === undefined ? undefined : repositoryFor(volume, use);
    if (copies === undefined) throw new CopyError(`${board} has no volume ${volumeName} with copies to ${use}`);
    const targets =
      use === 'write'
        ? [await targetToWrite(this.#options, { copies, source: board }, signal)]
        : await targetsToRead(this.#options, copies, signal);
    const key = `${board} ${use} ${volumeName}`;
    const grants: Grant[] = [];
    this.#forget((ticket) => ticket.key === key);
    for (const target of targets) {
      const password = passwordFor(copies, target.password);
      const share = async (): Promise<boolean> =>
        shareRepository(target, { password, isMade: use === 'write' }, signal);
      if (!(await this.#turns.run('restic', share))) continue;
      const { place, url, environment } = target;
      const relay = await relayTo(target, identity);
      if (relay === undefined) {
        grants.push({ place, password, direct: { url, environment } });
        continue;
      }
      const id = randomBytes(16).toString('hex');
      this.#tickets.set(id, { board, notBeforeMs, use, key, relay, usedMs: performance.now() });
      grants.push({ place, password, path: `${RELAY_PATH}/${id}` });
    }
    return grants;
  }

  #forget(isOver: (ticket: Ticket) => boolean): void {
    for (const [id, ticket] of this.#tickets) if (isOver(ticket)) this.#tickets.delete(id);
  }
}
