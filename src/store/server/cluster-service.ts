import { serveUnary } from '../../wire/grpc/grpc-service.ts';
import type { ServedMethod } from '../../wire/grpc/grpc-service.ts';
import type { ServerCall } from '../../wire/grpc/grpc-server-call.ts';
import type { Backend, MemberChange } from '../backend.ts';
import { CLUSTER } from '../etcd-api/cluster.ts';
import { answerHeader, answering } from './answer-header.ts';
import { letManage } from './caller-of.ts';

/** The methods of etcdserverpb.Cluster. */
export function clusterService(backend: Backend): ServedMethod[] {
  /** A change of the members, allowed to whoever may look after the store. */
  const change = async (call: ServerCall, wanted: MemberChange) => {
    await letManage(backend, call);
    return backend.changeMembers(wanted);
  };
  const answer = () => ({ header: answerHeader(backend), members: backend.members });
  return [
    serveUnary(CLUSTER.memberAdd, ({ peerUrls, isLearner }, call) =>
      answering(async () => {
        const member = await change(call, { add: peerUrls, isLearner });
        return { ...answer(), member };
      }),
    ),
    serveUnary(CLUSTER.memberRemove, ({ id }, call) =>
      answering(async () => {
        await change(call, { remove: id });
        return answer();
      }),
    ),
    serveUnary(CLUSTER.memberUpdate, ({ id, peerUrls }, call) =>
      answering(async () => {
        await change(call, { update: id, peerUrls });
        return answer();
      }),
    ),
    serveUnary(CLUSTER.memberPromote, ({ id }, call) =>
      answering(async () => {
        await change(call, { promote: id });
        return answer();
      }),
    ),
    serveUnary(CLUSTER.memberList, ({ linearizable }) =>
      answering(async () => {
        if (linearizable) await backend.readBarrier();
        return answer();
      }),
    ),
  ];
}
