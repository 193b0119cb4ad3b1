import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { HOST } from './household.ts';

/** `inner` is the site fetching a page from the cache by its DNS name. */
export const APPS = ['site', 'ingress', 'inner', 'db', 'cache'] as const;
export type App = (typeof APPS)[number];

export const EVERY_MS = 333;
const TIMEOUT_MS = 2_500;
/** Failures with less than this between them are one outage: with one of two replicas dead, every other request succeeds. */
const GAP_MS = 1_500;

/** Seconds that outages lasted, by the times at which failed requests were sent. */
function secondsAway(failedMs: readonly number[]): number {
  const sorted = failedMs.toSorted((a, b) => a - b);
  const gaps = sorted.map((ms, i) => ms - (sorted[i - 1] ?? Number.NEGATIVE_INFINITY));
  return Math.round(gaps.reduce((sum, gap) => sum + (gap < GAP_MS ? gap : EVERY_MS), 0) / 100) / 10;
}

/** Asks each app three times a second from outside the rack, each time over a new connection. */
export class Visitors {
  readonly #timer: NodeJS.Timeout;
  readonly #visits = new Map<App, { sentMs: number; isWell: boolean }[]>(APPS.map((app) => [app, []]));
  #sinceMs = performance.now();

  constructor(addresses: Readonly<Record<Exclude<App, 'inner'>, string>>) {
    this.#timer = setInterval(() => {
      for (const app of APPS)
        void this.#visit(app, app === 'inner' ? `http://${addresses.site}/cgi-bin/inner` : `http://${addresses[app]}/`);
    }, EVERY_MS);
  }

  /** Counts from now on. */
  reset(): void {
    this.#sinceMs = performance.now();
    for (const app of APPS) this.#visits.set(app, []);
  }

  away(app: App): number {
    return secondsAway((this.#visits.get(app) ?? []).filter(({ isWell }) => !isWell).map(({ sentMs }) => sentMs));
  }

  /** The apps that have not answered the last nine requests whose time is over. */
  unwell(apps: readonly App[] = APPS): App[] {
    return apps.filter((app) => {
      const over = (this.#visits.get(app) ?? []).filter(({ sentMs }) => performance.now() - sentMs > TIMEOUT_MS);
      const last = over.toSorted((a, b) => a.sentMs - b.sentMs).slice(-9);
      return last.length < 9 || last.some(({ isWell }) => !isWell);
    });
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async #visit(app: App, url: string): Promise<void> {
    const sentMs = performance.now();
    const page = await new Promise<string>((resolve, reject) => {
      const options = { agent: false, headers: { host: HOST }, signal: AbortSignal.timeout(TIMEOUT_MS) };
      get(url, options, (response) => void text(response).then(resolve, reject)).on('error', reject);
    }).catch(() => '');
    if (sentMs >= this.#sinceMs) this.#visits.get(app)?.push({ sentMs, isWell: page.trim() === 'ok' });
  }
}
