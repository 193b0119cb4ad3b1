import { field, message, optional } from '../../protobuf/protobuf.ts';
import {
  authGrantRequest,
  authNameRequest,
  authPasswordRequest,
  authRevokeRequest,
  authRoleRequest,
  authUserAddRequest,
  authUserGrantRequest,
  authUserRevokeRequest,
} from '../etcd-api/auth.ts';
import type {
  AuthGrantRequest,
  AuthNameRequest,
  AuthPasswordRequest,
  AuthRevokeRequest,
  AuthRoleRequest,
  AuthUserAddRequest,
  AuthUserGrantRequest,
  AuthUserRevokeRequest,
} from '../etcd-api/auth.ts';

/** A token that a member gave to a user whose password it has checked. */
interface GivenToken {
  readonly user: string;
  readonly token: string;
}

/** A change of users and roles, as part of a command: exactly one member is set. */
export interface AuthChange {
  readonly isEnabled?: boolean | undefined;
  readonly userAdd?: AuthUserAddRequest | undefined;
  readonly userDelete?: AuthNameRequest | undefined;
  readonly userChangePassword?: AuthPasswordRequest | undefined;
  readonly userGrantRole?: AuthUserGrantRequest | undefined;
  readonly userRevokeRole?: AuthUserRevokeRequest | undefined;
  readonly roleAdd?: AuthNameRequest | undefined;
  readonly roleDelete?: AuthRoleRequest | undefined;
  readonly roleGrantPermission?: AuthGrantRequest | undefined;
  readonly roleRevokePermission?: AuthRevokeRequest | undefined;
  readonly token?: GivenToken | undefined;
}

const givenToken = message<GivenToken>('GivenToken', { user: field(1, 'string'), token: field(2, 'string') });

/** The form in the log; field numbers are never given to something else. */
export const authChange = message<AuthChange>('AuthChange', {
  isEnabled: optional(1, 'bool'),
  userAdd: field(2, authUserAddRequest),
  userDelete: field(3, authNameRequest),
  userChangePassword: field(4, authPasswordRequest),
  userGrantRole: field(5, authUserGrantRequest),
  userRevokeRole: field(6, authUserRevokeRequest),
  roleAdd: field(7, authNameRequest),
  roleDelete: field(8, authRoleRequest),
  roleGrantPermission: field(9, authGrantRequest),
  roleRevokePermission: field(10, authRevokeRequest),
  token: field(11, givenToken),
});

/** On whose behalf a command was proposed. */
export interface Caller {
  readonly user: string;
  /** How users and roles were when the caller was let in; 0: nobody. */
  readonly authRevision: number;
  /** The store itself, which may do everything: ending a lease whose time is over. */
  readonly isMember: boolean;
}

/** The form in the log. */
export const caller = message<Caller>('Caller', {
  user: field(1, 'string'),
  authRevision: field(2, 'uint64'),
  isMember: field(3, 'bool'),
});

/** The store itself, as a caller. */
export const MEMBER: Caller = { user: '', authRevision: 0, isMember: true };
/** A caller who has shown neither token nor certificate. */
export const NOBODY: Caller = { user: '', authRevision: 0, isMember: false };
