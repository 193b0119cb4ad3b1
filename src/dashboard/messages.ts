/** The page's own messages, below `/page/`. Everything else that the browser reads is the Kubernetes API. */

/** The port at which the page answers even when a pod has taken 443. */
export const PAGE_PORT = 10_444;
/** The common name of the page's certificates. No host is spelled so, so no Ingress can get one like it. */
export const PAGE_SUBJECT = 'Bramble page';

/** The header, and the prefix of the WebSocket protocol, in which the browser sends the key to its cookie. */
export const KEY_HEADER = 'bramble-key';
export const KEY_PROTOCOL = 'bramble-key.';

/** `GET /page/about`, for everybody. */
export interface About {
  readonly hasOidc: boolean;
  /** SHA-256 of the certificate at `/home.crt`; absent while this board could not read it. */
  readonly fingerprint?: string;
}

/** The body of `POST /page/session`, which answers with the key. */
export type SignIn =
  | { readonly link: string }
  | { readonly token: string }
  | { readonly code: string; readonly verifier: string };

/** `GET /page/session` */
export interface Visitor {
  readonly name: string;
  readonly signedInBy: 'session' | 'family' | 'token';
}

/** One line of `GET /page/live`; two come each second. A member that is absent has not changed. */
export interface Pulse {
  readonly nowMs: number;
  /** The board that serves this stream. */
  readonly servedBy?: string;
  /** Boards that answer no knock, with the time at which they fell silent. */
  readonly silent?: Readonly<Record<string, number>>;
  /** Since when this board's API server cannot reach the store; null while it can. */
  readonly apiAwaySinceMs?: number | null;
  /** Metrics by board and name. */
  readonly metrics?: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** Names of the shares, from 0 to 1, that the page's server adds to a board's metrics. */
export const SHARES = { load: 'page_load', memory: 'page_memory', disk: 'page_disk' } as const;
export const HEAT = 'node_thermal_zone_temp';

/** Something that happened. */
export interface Mark {
  readonly atMs: number;
  readonly kind: 'lost' | 'back' | 'failover' | 'restart' | 'health';
  readonly text: string;
  readonly board: string | undefined;
}

/** One value for each step of the day; null where the board said nothing. */
export type Curve = readonly (number | null)[];

/** `GET /page/history` */
export interface Day {
  /** Start of each step, oldest first. */
  readonly timesMs: readonly number[];
  /** Heat in °C, load and memory in percent. */
  readonly boards: Readonly<Record<string, Readonly<Record<'heat' | 'load' | 'memory', Curve>>>>;
  readonly marks: readonly Mark[];
}
