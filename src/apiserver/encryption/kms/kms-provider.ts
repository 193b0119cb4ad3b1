import { randomBytes, randomUUID } from 'node:crypto';
import { errorText } from '../../../api/error-text.ts';
import { internalError } from '../../../api/status.ts';
import type { GrpcChannel } from '../../../wire/grpc/grpc-channel.ts';
import { aesGcm, ENCRYPTED, type Sealing } from '../provider.ts';
import { KMS, kmsChannel, type KmsEndpoint, type WrappedKey } from './kms-service.ts';
import {
  checkWrapped,
  decodeSealed,
  encodeSealed,
  SEED_BYTES,
  seedSealing,
  type SealedObject,
} from './sealed-object.ts';

/** How often the plugin is asked whether its key is still the same, while there is something to write. */
const LOOK_MS = 60_000;
/** How long a plugin that has failed is not asked again. */
const AGAIN_MS = 1000;
/** How long the plugin's last key is good without an answer of the plugin (upstream's kmsv2PluginWriteDEKSourceMaxTTL). */
const TRUST_MS = 180_000;
/** Keys that are kept; each server makes one at its start, and one for each key of the plugin. */
const KNOWN_MAX = 4096;

interface Writer {
  readonly wrapped: WrappedKey;
  readonly sealing: Sealing;
}

interface Failure {
  readonly error: unknown;
  readonly untilMs: number;
}

/**
 * Encrypts with keys that a plugin guards: it has seen each before it is used, and is asked for it after a restart (KMS v2). What
 * needs the plugin gives undefined: refresh() asks it.
 */
export class KmsProvider {
  readonly prefix: string;
  readonly #channel: GrpcChannel;
  readonly #timeoutMs: number;
  readonly #nowMs: () => number;
  #writer: Writer | undefined;
  #writesUntilMs = 0;
  #lookMs = 0;
  #looking: Promise<void> | undefined;
  #failure: unknown;
  readonly #known = new Map<string, Sealing>();
  readonly #wanted = new Map<string, { readonly sealed: SealedObject; done?: Promise<void> }>();
  readonly #refused = new Map<string, Failure>();

  constructor(endpoint: KmsEndpoint, nowMs: () => number = () => performance.now()) {
    this.prefix = `${ENCRYPTED}kms:v2:${endpoint.name}:`;
    this.#channel = kmsChannel(endpoint);
    this.#timeoutMs = endpoint.timeoutMs;
    this.#nowMs = nowMs;
    this.#lookMs = nowMs();
  }

  /** @throws StatusError InternalError: the plugin has been asked, and gives no key */
  seal(plain: Buffer, context: string): Buffer | undefined {
    const now = this.#nowMs();
    if (now >= this.#lookMs) return undefined;
    if (this.#writer === undefined || now > this.#writesUntilMs)
      throw internalError(failed('encrypt', this.#failure).message);
    return encodeSealed(this.#writer.wrapped, this.#writer.sealing.seal(plain, context));
  }

  /** @throws Error: changed, or the plugin has been asked and does not know its key */
  open(bytes: Buffer, context: string): Buffer | undefined {
    const sealed = decodeSealed(bytes);
    const id = idOf(sealed);
    const sealing = this.#known.get(id);
    if (sealing !== undefined) return sealing.open(sealed.data, context);
    const refused = this.#refused.get(id);
    if (refused !== undefined && refused.untilMs > this.#nowMs()) throw failed('decrypt', refused.error);
    if (!this.#wanted.has(id)) this.#wanted.set(id, { sealed });
    return undefined;
  }

  /** Asks the plugin for what seal() and open() lacked. They say what went wrong. */
  async refresh(): Promise<void> {
    if (this.#nowMs() >= this.#lookMs)
      this.#looking ??= this.#look().finally(() => {
        this.#looking = undefined;
      });
    for (const [id, one] of this.#wanted) one.done ??= this.#unwrap(id, one.sealed);
    await Promise.all([this.#looking, ...[...this.#wanted.values()].map(({ done }) => done)]);
  }

  /** @throws Error when the plugin is not well */
  async check(): Promise<void> {
    await this.refresh();
    if (this.#failure !== undefined) throw failed('use', this.#failure);
  }

  close(): void {
    this.#channel.close();
  }

  /** Learns which key is the plugin's, and has it guard a new one of ours if that has changed. */
  async #look(): Promise<void> {
    const startMs = this.#nowMs();
    try {
      const { version, healthz, keyId } = await this.#channel.unary(KMS.status, {}, { timeoutMs: this.#timeoutMs });
      if (healthz !== 'ok') throw new Error(`got unexpected healthz status: ${healthz}`);
      if (version !== 'v2' && version !== 'v2beta1') throw new Error(`expected KMSv2 API version v2, got ${version}`);
      if (this.#writer?.wrapped.keyId !== keyId) this.#writer = await this.#newWriter();
      this.#writesUntilMs = startMs + TRUST_MS;
      this.#failure = undefined;
      // Between the two questions the plugin may have got another key.
      this.#lookMs = this.#nowMs() + (this.#writer.wrapped.keyId === keyId ? LOOK_MS : AGAIN_MS);
    } catch (error) {
      this.#failure = error;
      this.#lookMs = this.#nowMs() + AGAIN_MS;
    }
  }

  async #newWriter(): Promise<Writer> {
    const plaintext = randomBytes(SEED_BYTES);
    const answer = await this.#channel.unary(
      KMS.encrypt,
      { plaintext, uid: randomUUID() },
      { timeoutMs: this.#timeoutMs },
    );
    checkWrapped(answer);
    const wrapped = { ...answer, ciphertext: Buffer.from(answer.ciphertext) };
    const sealing = seedSealing(plaintext);
    this.#know(idOf({ wrapped, isSeed: true }), sealing);
    return { wrapped, sealing };
  }

  async #unwrap(id: string, { wrapped, isSeed }: SealedObject): Promise<void> {
    try {
      const request = { ...wrapped, uid: randomUUID() };
      const { plaintext } = await this.#channel.unary(KMS.decrypt, request, { timeoutMs: this.#timeoutMs });
      const key = Buffer.from(plaintext);
      this.#know(id, isSeed ? seedSealing(key) : aesGcm(key));
      this.#refused.delete(id);
    } catch (error) {
      if (this.#refused.size >= KNOWN_MAX) this.#refused.clear();
      this.#refused.set(id, { error, untilMs: this.#nowMs() + AGAIN_MS });
    } finally {
      this.#wanted.delete(id);
    }
  }

  #know(id: string, sealing: Sealing): void {
    const [oldest] = this.#known.keys();
    if (this.#known.size >= KNOWN_MAX && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(id, sealing);
  }
}

/** By it a key is known again: all that the plugin is told about it. */
function idOf({ wrapped, isSeed }: Pick<SealedObject, 'wrapped' | 'isSeed'>): string {
  const { ciphertext, keyId, annotations } = wrapped;
  const notes = Object.keys(annotations)
    .toSorted()
    .map((name) => [name, annotations[name]?.toString('base64')]);
  return JSON.stringify([isSeed, ciphertext.toString('base64'), keyId, notes]);
}

function failed(what: string, error: unknown): Error {
  return new Error(`failed to ${what} DEK, error: ${errorText(error)}`, { cause: error });
}
