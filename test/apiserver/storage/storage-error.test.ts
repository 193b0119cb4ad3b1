import t from 'tap';
import { storageError } from '../../../src/apiserver/storage/storage-error.ts';
import { EtcdError } from '../../../src/store/etcd-api/etcd-error.ts';
import { GrpcError } from '../../../src/wire/grpc/grpc-error.ts';

void t.test('a write that the store refuses for its size, or for lack of room, is no fault of the server', (t) => {
  const unread = new GrpcError('RESOURCE_EXHAUSTED', 'grpc: received message larger than max (3000000 vs. 2097152)');
  t.throws(() => storageError('write')(unread), { code: 413 });
  t.throws(() => storageError('write')(new EtcdError('RequestTooLarge')), { code: 413 });
  t.throws(() => storageError('write')(new EtcdError('NoSpace')), { code: 403, message: /the store is full/ });
  t.end();
});
