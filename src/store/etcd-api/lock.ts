import { grpcMethod } from '../../wire/grpc/grpc-method.ts';
import { field, message, present } from '../../protobuf/protobuf.ts';
import { keyValue } from './key-value.ts';
import type { KeyValue } from './key-value.ts';
import { responseHeader } from './response-header.ts';
import type { ResponseHeader } from './response-header.ts';

/** Asks for the lock of that name; `lease` 0 takes a new one. */
interface LockRequest {
  readonly name: Buffer;
  readonly lease: bigint;
}
/** The lock is held as long as `key` is there. */
interface LockResponse {
  readonly header: ResponseHeader;
  readonly key: Buffer;
}
/** Gives a lock back. */
interface UnlockRequest {
  readonly key: Buffer;
}
/** Asks to lead the election of that name, with a value that all may read. */
interface CampaignRequest {
  readonly name: Buffer;
  readonly lease: bigint;
  readonly value: Buffer;
}
/** A won election: who has it leads as long as `key`, created at `rev`, is there. */
export interface LeaderKey {
  readonly name: Buffer;
  readonly key: Buffer;
  readonly rev: number;
  readonly lease: bigint;
}
/** The election is won. */
interface CampaignResponse {
  readonly header: ResponseHeader;
  readonly leader: LeaderKey | undefined;
}
/** Asks who leads. */
interface LeaderRequest {
  readonly name: Buffer;
}
/** The leader's key and value. */
interface LeaderResponse {
  readonly header: ResponseHeader;
  readonly kv: KeyValue | undefined;
}
/** Gives the lead back. */
interface ResignRequest {
  readonly leader: LeaderKey | undefined;
}
/** Changes the leader's value. */
interface ProclaimRequest {
  readonly leader: LeaderKey | undefined;
  readonly value: Buffer;
}
/** It is done. */
interface DoneResponse {
  readonly header: ResponseHeader;
}

const lockRequest = message<LockRequest>('LockRequest', { name: field(1, 'bytes'), lease: field(2, 'bigint64') });
const lockResponse = message<LockResponse>('LockResponse', {
  header: present(1, responseHeader),
  key: field(2, 'bytes'),
});
const unlockRequest = message<UnlockRequest>('UnlockRequest', { key: field(1, 'bytes') });
const campaignRequest = message<CampaignRequest>('CampaignRequest', {
  name: field(1, 'bytes'),
  lease: field(2, 'bigint64'),
  value: field(3, 'bytes'),
});
const leaderKey = message<LeaderKey>('LeaderKey', {
  name: field(1, 'bytes'),
  key: field(2, 'bytes'),
  rev: field(3, 'int64'),
  lease: field(4, 'bigint64'),
});
const campaignResponse = message<CampaignResponse>('CampaignResponse', {
  header: present(1, responseHeader),
  leader: field(2, leaderKey),
});
const leaderRequest = message<LeaderRequest>('LeaderRequest', { name: field(1, 'bytes') });
const leaderResponse = message<LeaderResponse>('LeaderResponse', {
  header: present(1, responseHeader),
  kv: field(2, keyValue),
});
const resignRequest = message<ResignRequest>('ResignRequest', { leader: field(1, leaderKey) });
const proclaimRequest = message<ProclaimRequest>('ProclaimRequest', {
  leader: field(1, leaderKey),
  value: field(2, 'bytes'),
});
const doneResponse = message<DoneResponse>('DoneResponse', { header: present(1, responseHeader) });

/** The service v3lockpb.Lock. */
export const LOCK = {
  lock: grpcMethod('/v3lockpb.Lock/Lock', lockRequest, lockResponse),
  unlock: grpcMethod('/v3lockpb.Lock/Unlock', unlockRequest, doneResponse),
};
/** The service v3electionpb.Election. */
export const ELECTION = {
  campaign: grpcMethod('/v3electionpb.Election/Campaign', campaignRequest, campaignResponse),
  proclaim: grpcMethod('/v3electionpb.Election/Proclaim', proclaimRequest, doneResponse),
  leader: grpcMethod('/v3electionpb.Election/Leader', leaderRequest, leaderResponse),
  observe: grpcMethod('/v3electionpb.Election/Observe', leaderRequest, leaderResponse),
  resign: grpcMethod('/v3electionpb.Election/Resign', resignRequest, doneResponse),
};
