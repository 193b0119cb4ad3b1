import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CallAnswer, CALLS_PATH, WAIT_CALL } from '../api/board-calls.ts';
import { errorText } from '../api/error-text.ts';

/** Who has connected, by the certificate. */
export interface Caller {
  /** `administrator` is of system:masters; `api` is the API server, for somebody who may create `nodes/proxy`. */
  readonly kind: 'administrator' | 'api' | 'board';
  /** The Node's name, for a board. */
  readonly name: string;
  /** When the certificate begins. */
  readonly notBeforeMs: number;
}

/** One thing that a board does when called. */
export interface Call {
  readonly callers: readonly Caller['kind'][];
  /** @param body the request's fields that are texts @returns JSON @throws Error with words for a person */
  run(body: Readonly<Record<string, string>>, caller: Caller, signal: AbortSignal): Promise<unknown>;
}

/** Calls by name. */
export type Calls = Readonly<Record<string, Call>>;

const BODY_BYTES_MAX = 16 * 1024;
/** Less than the 30 s that clients of the API wait. */
const PATIENCE_MS = 15_000;
const JOBS_OF_ONE_MAX = 16;
/** An outcome that nobody fetches is forgotten. */
const KEEP_MS = 60_000;

interface Job {
  readonly owner: string;
  readonly outcome: Promise<CallAnswer>;
}

/** Answers the calls of api/board-calls.ts. A call goes on when its caller has left, until `signal` is aborted. */
export class CallServer {
  readonly #calls: Calls;
  readonly #signal: AbortSignal;
  readonly #jobs = new Map<string, Job>();

  constructor(calls: Calls, signal: AbortSignal) {
    this.#calls = calls;
    this.#signal = signal;
  }

  async answer(request: IncomingMessage, response: ServerResponse, caller: Caller): Promise<void> {
    const answer = await this.#answer(request, caller).catch((error: unknown) => ({ failure: errorText(error) }));
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify(answer));
  }

  async #answer(request: IncomingMessage, caller: Caller): Promise<CallAnswer> {
    // Whoever may only get `nodes/proxy`, as Prometheus does, must not make calls.
    if (request.method !== 'POST') throw new Error('calls are made by POST');
    const name = (request.url ?? '').slice(CALLS_PATH.length).split('?')[0] ?? '';
    const body = await readTexts(request);
    const owner = `${caller.kind}/${caller.name}`;
    if (name === WAIT_CALL) return this.#wait(body['job'] ?? '', owner);
    const call = Object.hasOwn(this.#calls, name) ? this.#calls[name] : undefined;
    if (call === undefined) throw new Error('this board does not know that call');
    if (!call.callers.includes(caller.kind)) throw new Error(`this certificate may not make the call ${name}`);
    if ([...this.#jobs.values()].filter((job) => job.owner === owner).length >= JOBS_OF_ONE_MAX)
      throw new Error('this board is busy with earlier calls: try again in a minute');
    const id = randomUUID();
    const outcome = call
      .run(body, caller, this.#signal)
      .then(
        (value): CallAnswer => ({ value }),
        (error: unknown): CallAnswer => ({ failure: errorText(error) }),
      )
      .finally(() => setTimeout(() => this.#jobs.delete(id), KEEP_MS).unref());
    this.#jobs.set(id, { owner, outcome });
    return this.#wait(id, owner);
  }

  async #wait(id: string, owner: string): Promise<CallAnswer> {
    const job = this.#jobs.get(id);
    if (job?.owner !== owner) throw new Error('the board has started again meanwhile: run the command again');
    const outcome = await Promise.race([job.outcome, sleep(PATIENCE_MS, undefined, { ref: false })]);
    if (outcome === undefined) return { job: id };
    this.#jobs.delete(id);
    return outcome;
  }
}

async function readTexts(request: IncomingMessage): Promise<Readonly<Record<string, string>>> {
  let bytes = Buffer.alloc(0);
  for await (const part of request as AsyncIterable<Buffer>) {
    bytes = Buffer.concat([bytes, part]);
    if (bytes.length > BODY_BYTES_MAX) throw new Error('the call is too large');
  }
  const fields = Object.entries((JSON.parse(bytes.toString('utf8')) as object | null) ?? {});
  return Object.fromEntries(fields.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
}
