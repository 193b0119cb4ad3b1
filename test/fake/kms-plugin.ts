import { randomBytes } from 'node:crypto';
import { KMS } from '../../src/apiserver/encryption/kms/kms-service.ts';
import { aesGcm, type Sealing } from '../../src/apiserver/encryption/provider.ts';
import { GrpcError } from '../../src/wire/grpc/grpc-error.ts';
import { GrpcServer } from '../../src/wire/grpc/grpc-server.ts';
import { serveUnary } from '../../src/wire/grpc/grpc-service.ts';

/** A plugin that guards keys with keys of its own, which it has in memory. */
export interface FakeKmsPlugin {
  /** Calls, in order: `encrypt key-1`. */
  readonly calls: readonly string[];
  /** What it says of itself: `ok`, or what is wrong; then it does no work. */
  health: string;
  /** New keys are guarded by another one of its keys; it still has the others. */
  rotate(): void;
  close(): Promise<void>;
}

/** Serves on a unix socket. */
export async function startKmsPlugin(path: string): Promise<FakeKmsPlugin> {
  const keys = new Map<string, Sealing>();
  const calls: string[] = [];
  let keyId = '';
  const rotate = (): void => {
    keyId = `key-${keys.size + 1}`;
    keys.set(keyId, aesGcm(randomBytes(32)));
  };
  const guard = (what: string, id: string): Sealing => {
    calls.push(`${what} ${id}`);
    const key = keys.get(id);
    if (plugin.health !== 'ok' || key === undefined) throw new GrpcError('INTERNAL', `cannot ${what} with ${id}`);
    return key;
  };
  rotate();
  const server = new GrpcServer({
    methods: [
      serveUnary(KMS.status, () => ({ version: 'v2', healthz: plugin.health, keyId })),
      serveUnary(KMS.encrypt, ({ plaintext, uid }) => ({
        ciphertext: guard('encrypt', keyId).seal(plaintext, 'kms'),
        keyId,
        annotations: { 'uid.kms.test': Buffer.from(uid) },
      })),
      serveUnary(KMS.decrypt, ({ ciphertext, keyId: id, annotations }) => {
        if (annotations['uid.kms.test'] === undefined) throw new GrpcError('INVALID_ARGUMENT', 'no annotations');
        return { plaintext: guard('decrypt', id).open(ciphertext, 'kms') };
      }),
    ],
  });
  const plugin = { calls, health: 'ok', rotate, close: () => server.close(0) };
  await server.listen({ path });
  return plugin;
}
