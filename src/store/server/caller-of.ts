import type { ServerCall } from '../../wire/grpc/grpc-server-call.ts';
import { NOBODY } from '../auth/auth-change.ts';
import type { Caller } from '../auth/auth-change.ts';
import { checkRead, checkRoot } from '../auth/check-change.ts';
import type { Backend } from '../backend.ts';
import { EtcdError } from '../etcd-api/etcd-error.ts';

/** What tells who calls. */
export type Credentials = Pick<ServerCall, 'headers' | 'peerCommonName'>;

/**
 * Who calls: whose token came along, else whom the client's certificate names. Undefined while rights are switched off.
 *
 * @throws EtcdError InvalidAuthToken
 */
export async function callerOf(backend: Backend, call: Credentials): Promise<Caller | undefined> {
  const { auth } = backend.state;
  if (!auth.isEnabled) return undefined;
  const token = call.headers['token'] ?? call.headers.authorization;
  if (token === undefined) return named(backend, call.peerCommonName);
  const text = String(token);
  let user = backend.userOfToken(text);
  if (user === undefined) {
    // Given by another member a moment ago: it is in the log.
    await backend.readBarrier();
    user = backend.userOfToken(text);
  }
  if (user === undefined) throw new EtcdError('InvalidAuthToken');
  return named(backend, user);
}

/** Lets the caller read a range, or fails; to be called when the state is as new as the answer has to be. @throws EtcdError */
export async function letRead(backend: Backend, call: Credentials, key: Buffer, rangeEnd: Buffer): Promise<void> {
  const by = await callerOf(backend, call);
  checkRead(backend.state.auth, by ?? NOBODY, key, rangeEnd);
}

/** Lets the caller look after the store, or fails. @throws EtcdError */
export async function letManage(backend: Backend, call: Credentials): Promise<void> {
  const by = await callerOf(backend, call);
  checkRoot(backend.state.auth, by ?? NOBODY);
}

function named({ state }: Backend, user: string | undefined): Caller {
  return user === undefined || user === '' ? NOBODY : { user, authRevision: state.auth.revision, isMember: false };
}
