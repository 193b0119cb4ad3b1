import type { IncomingMessage } from 'node:http';
import type { Clock } from '../../process/clock.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { type KubeletTls, openRequest } from '../tunnel/open-request.ts';
import { openText } from '../tunnel/pass-exchange.ts';
import { kubeletTarget } from '../tunnel/target.ts';
import { type NodeSample, readSummary } from './node-sample.ts';

/** Two looks at a node, the span over which its use is counted. */
export interface NodeSpan {
  readonly before: NodeSample;
  readonly now: NodeSample;
}

const PATH = '/stats/summary?only_cpu_and_memory=true';
/** How long the same numbers are given again. */
const FRESH_MS = 5000;
/** An older look says nothing of the present. */
const STALE_MS = 60_000;
/** Between two looks at a node that nobody has looked at lately: kubelets answer for a second with the same numbers. */
const BETWEEN_MS = 1200;
const TIMEOUT_MS = 10_000;
const SUMMARY_BYTES_MAX = 4 * 1024 * 1024;

interface Known {
  readonly atMs: number;
  readonly span: Promise<NodeSpan | null>;
}

/** What nodes and their containers use, asked of the kubelets when somebody wants to know: at rest it costs nothing. */
export class NodeUsageReader {
  readonly #registry: RegistryAccess;
  readonly #tls: () => KubeletTls;
  readonly #clock: Clock;
  readonly #known = new Map<string, Known>();

  constructor(registry: RegistryAccess, tls: () => KubeletTls, clock: Clock) {
    this.#registry = registry;
    this.#tls = tls;
    this.#clock = clock;
  }

  /** Null for a node that does not answer. */
  async read(node: string): Promise<NodeSpan | null> {
    const atMs = this.#clock.monotonicMs();
    for (const [name, known] of this.#known) if (atMs - known.atMs > STALE_MS) this.#known.delete(name);
    const known = this.#known.get(node);
    if (known !== undefined && atMs - known.atMs < FRESH_MS) return known.span;
    const span = this.#measure(node, known).catch(() => null);
    this.#known.set(node, { atMs, span });
    return span;
  }

  async #measure(node: string, known: Known | undefined): Promise<NodeSpan | null> {
    const last = (await known?.span)?.now;
    const before = last ?? (await this.#look(node));
    if (last === undefined) await this.#clock.sleepMs(BETWEEN_MS, new AbortController().signal);
    const now = await this.#look(node);
    return before === null || now === null ? null : { before, now };
  }

  async #look(node: string): Promise<NodeSample | null> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const target = await kubeletTarget(this.#registry, node, PATH);
    const headers = { host: `${target.host}:${target.port}` };
    const answer = await openText(openRequest({ target, method: 'GET', headers, tls: this.#tls }, signal));
    return readSummary(JSON.parse(await textOf(answer)));
  }
}

async function textOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > SUMMARY_BYTES_MAX) throw new Error('the summary is too long');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
