import { silentLog } from '../../../src/process/log.ts';
import type { Log } from '../../../src/process/log.ts';
import { Member } from '../../../src/store/member.ts';
import { MISLED } from '../../../src/store/replica.ts';
import type { MemberSizes } from '../../../src/store/member-sizes.ts';
import { joinMember, openMember, readIdentity } from '../../../src/store/open-member.ts';
import type { Identity } from '../../../src/store/open-member.ts';
import type { Observed } from './group-checker.ts';
import type { SimDisk } from './sim-disk.ts';
import type { SimNetwork, Station } from './sim-network.ts';
import { Life } from './timeline.ts';
import type { Timeline } from './timeline.ts';

/** Where a member runs, and who is told of it. */
export interface SimStoreMemberOptions {
  readonly url: string;
  readonly identity: Identity;
  readonly disk: SimDisk;
  readonly timeline: Timeline;
  readonly network: SimNetwork;
  readonly sizes: MemberSizes;
  readonly onProgress: (member: Member, observed: Observed) => void;
  /** Something was thrown that a member must not throw. */
  readonly onFailure: (error: unknown) => void;
  /** Asked at each start; false stands for an older release, which flushes every entry. */
  readonly defersRenewals: () => boolean;
  readonly log?: Log;
}

const REMOVED = 'this member was removed from the cluster';

/** A board with a whole member: its disk stays, its process comes and goes. */
export class SimStoreMember implements Station {
  readonly url: string;
  readonly disk: SimDisk;
  readonly #options: SimStoreMemberOptions;
  #life: Life | undefined;
  #member: Member | undefined;
  #stop = new AbortController();
  /** It has found that it belongs to the cluster no more: it is not to be started again. */
  isRemoved = false;
  /** Times that it ended because it had applied renewals that the others lost. */
  misled = 0;

  constructor(options: SimStoreMemberOptions) {
    this.url = options.url;
    this.disk = options.disk;
    this.#options = options;
  }

  get life(): Life | undefined {
    return this.#life;
  }

  /** While it takes part. */
  get member(): Member | undefined {
    return this.#member;
  }

  /** Starts the process, unless it runs. */
  start(): void {
    if (this.#life !== undefined || this.isRemoved) return;
    const life = new Life(this.#options.timeline.nowMs);
    this.#life = life;
    this.#run(life).catch((error: unknown) => this.#ended(life, error));
  }

  /** Pulls the plug. */
  cutPower(): void {
    this.#end();
    this.disk.cutPower();
  }

  /** Ends the process; what it has asked of the disk is done. */
  kill(): void {
    if (this.#life === undefined) return;
    this.#end();
    this.disk.endProcess();
    this.#options.network.connectionsClose(this.url);
  }

  /** Asks the process to stop, which it does in its own time. */
  stop(): void {
    this.#stop.abort();
  }

  freeze(ms: number): void {
    if (this.#life !== undefined) this.#life.frozenUntilMs = this.#options.timeline.nowMs + ms;
  }

  #end(): void {
    const life = this.#life;
    this.#life = undefined;
    this.#member = undefined;
    life?.end();
  }

  async #run(life: Life): Promise<void> {
    const { url, identity, timeline, network, sizes, onProgress, log = silentLog } = this.#options;
    const disk = this.disk.mount(life);
    // Asked again what it was told, should the plug have been pulled before it had noted it.
    if ((await readIdentity(disk)) === undefined) await joinMember(disk, identity);
    const opened = await openMember(disk, identity, sizes);
    const member = new Member(opened, {
      name: url,
      clientUrls: [url],
      openLink: (target) => network.openLink(url, life, target),
      environment: timeline.environmentOf(life),
      sizes,
      defersRenewals: this.#options.defersRenewals(),
      quotaBytes: 2 ** 31,
      requestBytesMax: 1 << 20,
      log: log.part(`${url} from ${Math.round(life.bornMs)} on`),
    });
    const observed: Observed = { name: url, revision: 1, appliedIndex: 0, commitIndex: 0, leases: new Set() };
    member.onProgress(() => {
      if (!life.isOver) onProgress(member, observed);
    });
    this.#member = member;
    this.#stop = new AbortController();
    await member.run(this.#stop.signal);
    this.#ended(life, undefined);
  }

  #ended(life: Life, error: unknown): void {
    if (life.isOver) return;
    this.kill();
    if (error instanceof Error && error.message === REMOVED) this.isRemoved = true;
    else if (error instanceof Error && error.message === MISLED) this.misled += 1;
    else if (error !== undefined) this.#options.onFailure(error);
  }
}
