import type { ServedMethod } from '../../wire/grpc/grpc-service.ts';
import type { Backend } from '../backend.ts';
import { EtcdError } from '../etcd-api/etcd-error.ts';
import { KV } from '../etcd-api/kv.ts';
import { MAINTENANCE } from '../etcd-api/maintenance.ts';

/** What a learner answers, as etcd's does (server/etcdserver/api/v3rpc/interceptor.go); of ranges the serializable ones. */
const ALLOWED: ReadonlySet<string> = new Set([
  MAINTENANCE.status.path,
  MAINTENANCE.snapshot.path,
  KV.range.path,
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);

/** Wraps a method that this member refuses while it learns: clients are to go to a voter. */
export function refuseLearner(backend: Backend, method: ServedMethod): ServedMethod {
  if (ALLOWED.has(method.path)) return method;
  return {
    ...method,
    run: async (requests, send, call) => {
      if (backend.status.isLearner) throw new EtcdError('NotSupportedForLearner').toGrpcError();
      return method.run(requests, send, call);
    },
    serve: (call, messageBytesMax) => {
      if (backend.status.isLearner) call.fail(new EtcdError('NotSupportedForLearner').toGrpcError());
      else method.serve(call, messageBytesMax);
    },
  };
}
