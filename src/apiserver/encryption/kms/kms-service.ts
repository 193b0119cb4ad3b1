import { GrpcChannel } from '../../../wire/grpc/grpc-channel.ts';
import { grpcMethod } from '../../../wire/grpc/grpc-method.ts';
import { field, map, message, type MessageType } from '../../../protobuf/protobuf.ts';

/** A key as the plugin has encrypted it, and what the plugin wants to be told to decrypt it. */
export interface WrappedKey {
  readonly ciphertext: Buffer;
  readonly keyId: string;
  readonly annotations: Readonly<Record<string, Buffer>>;
}

interface StatusResponse {
  readonly version: string;
  readonly healthz: string;
  readonly keyId: string;
}

interface PlainRequest {
  readonly plaintext: Buffer;
  readonly uid: string;
}

/** Version 2 of the API that Kubernetes' plugins for key management serve (k8s.io/kms apis/v2/api.proto). */
const SERVICE = '/v2.KeyManagementService';
const annotations = (id: number): ReturnType<typeof map> => map(id, 'string', 'bytes');
const empty: MessageType<object> = message('StatusRequest', {});

export const KMS = {
  status: grpcMethod(
    `${SERVICE}/Status`,
    empty,
    message<StatusResponse>('StatusResponse', {
      version: field(1, 'string'),
      healthz: field(2, 'string'),
      keyId: field(3, 'string'),
    }),
  ),
  encrypt: grpcMethod(
    `${SERVICE}/Encrypt`,
    message<PlainRequest>('EncryptRequest', { plaintext: field(1, 'bytes'), uid: field(2, 'string') }),
    message<WrappedKey>('EncryptResponse', {
      ciphertext: field(1, 'bytes'),
      keyId: field(2, 'string'),
      annotations: annotations(3),
    }),
  ),
  decrypt: grpcMethod(
    `${SERVICE}/Decrypt`,
    message<WrappedKey & { readonly uid: string }>('DecryptRequest', {
      ciphertext: field(1, 'bytes'),
      uid: field(2, 'string'),
      keyId: field(3, 'string'),
      annotations: annotations(4),
    }),
    message<{ readonly plaintext: Buffer }>('DecryptResponse', { plaintext: field(1, 'bytes') }),
  ),
};

/** Where a plugin is, as an EncryptionConfiguration says it. */
export interface KmsEndpoint {
  readonly name: string;
  /** `unix:///run/kms.sock` */
  readonly endpoint: string;
  readonly timeoutMs: number;
}

/** Opens the way to a plugin; the connection is made at the first call. */
export function kmsChannel({ endpoint, timeoutMs }: KmsEndpoint): GrpcChannel {
  return new GrpcChannel({ url: endpoint, connectTimeoutMs: timeoutMs });
}
