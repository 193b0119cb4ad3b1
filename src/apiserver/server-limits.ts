/** What one server grants to its connections. */
export interface ServerLimits {
  /** For the TLS handshake, and for the headers of a request from their first byte on. */
  readonly headersTimeoutMs: number;
  /** How often the two limits on a request's time are looked at; Node's 30 s would make 10 s of them 30. */
  readonly checkMs: number;
  /** For a request with its body. */
  readonly requestTimeoutMs: number;
  /** How often a quiet client is asked whether it is there, and how long it has for the answer. */
  readonly pingMs: number;
  /** Most connections; beyond them, the one that has been idle for longest is closed. A TLS connection costs some 80 KB. */
  readonly connectionsMax: number;
  /** Bytes of answers that wait for their clients to read them. */
  readonly unsentBytesMax: number;
}

/** The limits on a board. */
export const SERVER_LIMITS: ServerLimits = {
  headersTimeoutMs: 10_000,
  checkMs: 2000,
  requestTimeoutMs: 90_000,
  pingMs: 30_000,
  connectionsMax: 1000,
  unsentBytesMax: 64 * 1024 * 1024,
};
