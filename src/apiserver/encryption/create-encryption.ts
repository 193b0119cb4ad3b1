import { readFile } from 'node:fs/promises';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { Runnable } from '../../process/run-together.ts';
import type { EtcdClient } from '../../store/client/etcd-client.ts';
import { followFile } from '../follow-file.ts';
import type { HealthCheck } from '../health.ts';
import type { ApiServerOptions } from '../options.ts';
import { PLAIN, type ValueCodec } from '../storage/value-codec.ts';
import { type EncryptionRule, parseEncryption, pluginsOf, prefixesOf } from './configuration.ts';
import { FileCodec } from './file-codec.ts';
import { ringCipher } from './key-ring.ts';
import type { Provider } from './provider.ts';
import { rewriteValues } from './rewrite-values.ts';
import { RingCodec } from './ring-codec.ts';
import { type EncryptionOptions, runEncryption } from './run-encryption.ts';
import { loadSecretBox } from './secretbox.ts';

/** How this server's values are encrypted. */
export interface Encryption {
  readonly codec: ValueCodec;
  /** Opens the store's ring of keys; absent without one. */
  readonly cipher?: Provider;
  /** What the configuration file says now; absent without one. */
  readonly rules?: () => readonly EncryptionRule[];
}

const LOOK_MS = 30_000;

/** @throws Error for wrong files */
export async function createEncryption(
  { clusterKeyFile, providerConfigFile }: NonNullable<ApiServerOptions['encryption']>,
  client: Pick<EtcdClient, 'range'>,
  log: Log,
): Promise<Encryption> {
  const cipher = clusterKeyFile === undefined ? undefined : ringCipher(await readFile(clusterKeyFile, 'utf8'));
  const ring = cipher === undefined ? PLAIN : new RingCodec(client, cipher);
  const own = cipher === undefined ? {} : { cipher };
  if (providerConfigFile === undefined) return { codec: ring, ...own };
  await loadSecretBox(); // the file may name it at any later time
  const rules = await followFile(providerConfigFile, parseEncryption, log);
  return { codec: new FileCodec(rules, ring), rules, ...own };
}

/** Whether the plugins that guard keys are well. */
export function encryptionChecks({ rules }: Encryption): HealthCheck[] {
  if (rules === undefined) return [];
  const check = async (): Promise<void> => {
    for (const plugin of pluginsOf(rules())) await plugin.check();
  };
  return [{ name: 'kms-providers', isLiveness: false, check }];
}

/** What runs beside the server for it. */
export function encryptionParts(
  { codec, cipher, rules }: Encryption,
  options: Omit<EncryptionOptions, 'codec' | 'cipher'>,
): Runnable[] {
  return [
    ...(cipher === undefined
      ? []
      : [{ run: (signal: AbortSignal) => runEncryption({ ...options, codec, cipher }, signal) }]),
    ...(rules === undefined
      ? []
      : [{ run: async (signal: AbortSignal) => followRules(codec, rules, options, signal) }]),
  ];
}

/** Brings all values to what the configuration says, at first and after each change of it. */
async function followRules(
  codec: ValueCodec,
  rules: NonNullable<Encryption['rules']>,
  { client, clock, log }: Omit<EncryptionOptions, 'codec' | 'cipher'>,
  signal: AbortSignal,
): Promise<void> {
  let done: readonly EncryptionRule[] = [];
  while (!signal.aborted) {
    const now = rules();
    if (now !== done)
      try {
        for (const prefix of prefixesOf(now)) await rewriteValues(client, codec, prefix, signal);
        for (const plugin of pluginsOf(done)) plugin.close();
        done = now;
      } catch (error) {
        if (!signal.aborted) log.warn('not all values are encrypted as the configuration says', { error });
      }
    await pause(clock, LOOK_MS, signal);
  }
  for (const plugin of [...pluginsOf(done), ...pluginsOf(rules())]) plugin.close();
}
