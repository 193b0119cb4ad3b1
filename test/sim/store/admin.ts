import { EtcdError } from '../../../src/store/etcd-api/etcd-error.ts';
import { GrpcError } from '../../../src/wire/grpc/grpc-error.ts';
import type { MemberChange } from '../../../src/store/backend.ts';
import type { Member as ApiMember } from '../../../src/store/etcd-api/cluster.ts';
import type { Member } from '../../../src/store/member.ts';
import type { SimStoreMember } from './sim-store-member.ts';
import type { Timeline } from './timeline.ts';

/** What an operator works on. */
export interface AdminOptions {
  readonly name: string;
  readonly timeline: Timeline;
  readonly members: () => readonly SimStoreMember[];
  /** Puts a blank board with a new member on the shelf. */
  readonly addBoard: (added: ApiMember) => void;
  /** Takes a board away for good. */
  readonly removeBoard: (url: string) => void;
}

const VOTERS_MIN = 3;
const MEMBERS_MAX = 6;

/** Adds, promotes, replaces and removes members as an operator does: one who may be too hasty, and is not alone. */
export class Admin {
  readonly #options: AdminOptions;
  #boards = 0;
  /** Changes that were acknowledged. */
  changes = 0;

  constructor(options: AdminOptions) {
    this.#options = options;
  }

  /** Makes one change through a member; that it is refused, or lost, is no failure. */
  async change(): Promise<void> {
    const { timeline, members } = this.#options;
    const station = timeline.random.pick(members());
    const { member, life } = station ?? {};
    if (member === undefined || life === undefined || life.frozenUntilMs > timeline.nowMs) return;
    const change = this.#draw(member);
    if (change === undefined) return;
    try {
      const changed = await member.changeMembers(change);
      this.changes += 1;
      if ('add' in change && changed !== undefined) this.#options.addBoard(changed);
      if ('remove' in change) {
        const url = this.#urlOf.get(change.remove);
        if (url !== undefined) timeline.after(timeline.random.below(3000), () => this.#options.removeBoard(url));
      }
    } catch (error) {
      if (!(error instanceof EtcdError) && !(error instanceof GrpcError)) throw error;
    }
  }

  readonly #urlOf = new Map<bigint, string>();

  #draw(member: Member): MemberChange | undefined {
    const { random } = this.#options.timeline;
    const all = member.members;
    for (const { id, peerUrls } of all) this.#urlOf.set(id, peerUrls[0] ?? '');
    const voters = all.filter(({ isLearner }) => !isLearner);
    const learner = random.pick(all.filter(({ isLearner }) => isLearner));
    if (learner !== undefined && !random.oneIn(3))
      return random.oneIn(4) ? { remove: learner.id } : { promote: learner.id };
    if (voters.length > VOTERS_MIN && random.oneIn(2)) return { remove: random.pick(voters)?.id ?? 0n };
    if (all.length >= MEMBERS_MAX) return undefined;
    this.#boards += 1;
    return { add: [`http://${this.#options.name}${this.#boards}`], isLearner: !random.oneIn(4) };
  }
}
