import { EVENT_TYPE } from '../../../src/store/etcd-api/key-value.ts';
import type { WatchCreateRequest, WatchResponse } from '../../../src/store/etcd-api/watch.ts';
import { WatchStream } from '../../../src/store/server/watch-stream.ts';
import { must } from './history.ts';
import type { History } from './history.ts';
import type { SimStoreMember } from './sim-store-member.ts';
import type { Life, Timeline } from './timeline.ts';

/** What a watcher looks at, and through whom. */
export interface WatcherOptions {
  readonly name: string;
  /** First key, and the one after the last. */
  readonly key: string;
  readonly end: string;
  readonly timeline: Timeline;
  readonly history: History;
  readonly members: () => readonly SimStoreMember[];
}

/** Longest time for which a client does not take its events. */
const SLOW_MS_MAX = 300;

/** Watches a range through one member after the other, and must see each event of it once, in order. */
export class Watcher {
  readonly #options: WatcherOptions;
  /** All events up to this revision have been seen; undefined before the first answer. */
  #seen: number | undefined;
  #stop = new AbortController();
  #isOpen = false;
  /** Events that came as they should. */
  events = 0;
  /** Times that history was compacted away before it was seen. */
  gaps = 0;

  constructor(options: WatcherOptions) {
    this.#options = options;
  }

  /** Whether every event up to this revision has been seen. */
  hasSeen(revision: number): boolean {
    return this.#seen !== undefined && this.#expected(this.#seen, revision).length === 0;
  }

  /** Leaves the member that it watches through. */
  leave(): void {
    this.#stop.abort();
    this.#isOpen = false;
  }

  /** Asks for a progress report, or opens the watch again if it is not open. */
  look(onFailure: (error: unknown) => void): void {
    if (this.#isOpen) return;
    const station = this.#options.timeline.random.pick(this.#options.members());
    const { life, member } = station ?? {};
    if (life === undefined || member === undefined || member.status.isLearner) return;
    this.#isOpen = true;
    const stop = new AbortController();
    this.#stop = stop;
    life.onEnd(() => {
      if (this.#stop === stop) this.leave();
    });
    const stream = new WatchStream(member, {
      bufferedBytes: 0,
      send: (response) => this.#take(response, life, stop).catch(onFailure),
    });
    stream.handle({ createRequest: this.#request(), cancelRequest: undefined, progressRequest: undefined });
    const progress = (): void => {
      if (stop.signal.aborted) return;
      stream.reportProgress();
      this.#options.timeline.after(500, progress, life);
    };
    this.#options.timeline.after(500, progress, life);
    stream.run(stop.signal).catch(onFailure);
  }

  #request(): WatchCreateRequest {
    const { key, end } = this.#options;
    return {
      key: Buffer.from(key),
      rangeEnd: Buffer.from(end),
      startRevision: this.#seen === undefined ? 0 : this.#seen + 1,
      progressNotify: true,
      filters: [],
      prevKv: false,
      watchId: 0,
      fragment: false,
    };
  }

  async #take(response: Partial<WatchResponse>, life: Life, stop: AbortController): Promise<void> {
    const { timeline } = this.#options;
    if (stop.signal.aborted) return;
    this.#check(response);
    await timeline.pause(timeline.random.oneIn(10) ? timeline.random.below(SLOW_MS_MAX) : 0, life);
  }

  #check({ header, created, canceled, compactRevision = 0, events = [] }: Partial<WatchResponse>): void {
    const { name } = this.#options;
    const revision = header?.revision ?? 0;
    if (created === true) this.#seen ??= revision;
    else if (canceled === true) {
      const seen = this.#seen ?? 0;
      must(compactRevision > seen + 1, `${name} at ${seen} is told that history before ${compactRevision} is gone`);
      this.gaps += 1;
      this.#seen = compactRevision - 1;
      this.leave();
    } else if (events.length > 0) {
      const last = events.at(-1)?.kv?.modRevision ?? 0;
      const found = events
        .filter(({ kv }) => !this.#options.history.isSkipped(kv?.modRevision ?? 0))
        .map(
          ({ type, kv }) =>
            `${kv?.modRevision} ${kv?.key.toString()}=${type === EVENT_TYPE.delete ? null : kv?.value.toString()}`,
        );
      const expected = this.#expected(this.#seen ?? 0, last);
      must(
        found.join() === expected.join(),
        `${name} after ${this.#seen} is told ${found.join()}; there was ${expected.join()}`,
      );
      this.events += events.length;
      this.#seen = last;
    } else {
      const missed = this.#expected(this.#seen ?? 0, revision);
      must(missed.length === 0, `${name} is told that it has all up to ${revision}, and has not ${missed.join()}`);
      this.#seen = Math.max(this.#seen ?? 0, revision);
    }
  }

  #expected(after: number, upTo: number): string[] {
    const { history, key: first, end } = this.#options;
    const writes = history.between(after, upTo, (key) => key >= first && key < end);
    return writes
      .filter(({ revision }) => !history.isSkipped(revision))
      .map(({ revision, key, value }) => `${revision} ${key}=${value}`);
  }
}
