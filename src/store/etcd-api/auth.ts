import { grpcMethod } from '../../wire/grpc/grpc-method.ts';
import { field, message, present, repeated } from '../../protobuf/protobuf.ts';
import type { MessageType } from '../../protobuf/protobuf.ts';
import { responseHeader } from './response-header.ts';
import type { ResponseHeader } from './response-header.ts';

/** A right to a range of keys: `permType` as in `PERMISSION`; the range as in a RangeRequest. */
export interface Permission {
  readonly permType: number;
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}
/** The wire form of `Permission`. */
export const permission: MessageType<Permission> = message<Permission>('Permission', {
  permType: field(1, 'int32'),
  key: field(2, 'bytes'),
  rangeEnd: field(3, 'bytes'),
});
/** Values of `Permission.permType`. */
export const PERMISSION = { read: 0, write: 1, readWrite: 2 } as const;

/** What a user is made with. */
export interface UserOptions {
  /** Known by a certificate alone. */
  readonly noPassword: boolean;
}
/** The wire form of `UserOptions`. */
export const userOptions: MessageType<UserOptions> = message<UserOptions>('UserAddOptions', {
  noPassword: field(1, 'bool'),
});

/** Names a user, or a role that is to be. */
export interface AuthNameRequest {
  readonly name: string;
}
/** The wire form of `AuthNameRequest`. */
export const authNameRequest: MessageType<AuthNameRequest> = message<AuthNameRequest>('AuthNameRequest', {
  name: field(1, 'string'),
});

/** Makes a user; of the two passwords clients send the first, and the log holds the other alone. */
export interface AuthUserAddRequest {
  readonly name: string;
  readonly password: string;
  readonly options: UserOptions | undefined;
  readonly hashedPassword: string;
}
/** The wire form of `AuthUserAddRequest`. */
export const authUserAddRequest: MessageType<AuthUserAddRequest> = message<AuthUserAddRequest>('AuthUserAddRequest', {
  name: field(1, 'string'),
  password: field(2, 'string'),
  options: field(3, userOptions),
  hashedPassword: field(4, 'string'),
});

/** Changes a user's password; as above. */
export interface AuthPasswordRequest {
  readonly name: string;
  readonly password: string;
  readonly hashedPassword: string;
}
/** The wire form of `AuthPasswordRequest`. */
export const authPasswordRequest: MessageType<AuthPasswordRequest> = message<AuthPasswordRequest>(
  'AuthPasswordRequest',
  {
    name: field(1, 'string'),
    password: field(2, 'string'),
    hashedPassword: field(3, 'string'),
  },
);

/** Names a role. */
export interface AuthRoleRequest {
  readonly role: string;
}
/** The wire form of `AuthRoleRequest`. */
export const authRoleRequest: MessageType<AuthRoleRequest> = message<AuthRoleRequest>('AuthRoleRequest', {
  role: field(1, 'string'),
});

/** Gives a role to a user. */
export interface AuthUserGrantRequest {
  readonly user: string;
  readonly role: string;
}
/** The wire form of `AuthUserGrantRequest`. */
export const authUserGrantRequest: MessageType<AuthUserGrantRequest> = message<AuthUserGrantRequest>(
  'AuthUserGrantRequest',
  {
    user: field(1, 'string'),
    role: field(2, 'string'),
  },
);

/** Takes a role from a user. */
export interface AuthUserRevokeRequest {
  readonly name: string;
  readonly role: string;
}
/** The wire form of `AuthUserRevokeRequest`. */
export const authUserRevokeRequest: MessageType<AuthUserRevokeRequest> = message<AuthUserRevokeRequest>(
  'AuthUserRevokeRequest',
  {
    name: field(1, 'string'),
    role: field(2, 'string'),
  },
);

/** Gives a role the right to a range. */
export interface AuthGrantRequest {
  readonly name: string;
  readonly perm: Permission | undefined;
}
/** The wire form of `AuthGrantRequest`. */
export const authGrantRequest: MessageType<AuthGrantRequest> = message<AuthGrantRequest>('AuthGrantRequest', {
  name: field(1, 'string'),
  perm: field(2, permission),
});

/** Takes the right to a range from a role. */
export interface AuthRevokeRequest {
  readonly role: string;
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}
/** The wire form of `AuthRevokeRequest`. */
export const authRevokeRequest: MessageType<AuthRevokeRequest> = message<AuthRevokeRequest>('AuthRevokeRequest', {
  role: field(1, 'string'),
  key: field(2, 'bytes'),
  rangeEnd: field(3, 'bytes'),
});

/** Asks for a token. */
interface AuthenticateRequest {
  readonly name: string;
  readonly password: string;
}
/** The wire form of `AuthenticateRequest`. */
const authenticateRequest: MessageType<AuthenticateRequest> = message<AuthenticateRequest>('AuthenticateRequest', {
  name: field(1, 'string'),
  password: field(2, 'string'),
});

/** Asks for what needs no words. */
interface AuthRequest {}
/** The wire form of `AuthRequest`. */
const authRequest: MessageType<AuthRequest> = message<AuthRequest>('AuthRequest', {});

/** It is done. */
interface AuthResponse {
  readonly header: ResponseHeader;
}
/** The wire form of `AuthResponse`. */
const authResponse: MessageType<AuthResponse> = message<AuthResponse>('AuthResponse', {
  header: present(1, responseHeader),
});

/** `authRevision` counts the changes of users and roles. */
interface AuthStatusResponse {
  readonly header: ResponseHeader;
  readonly enabled: boolean;
  readonly authRevision: number;
}
/** The wire form of `AuthStatusResponse`. */
const authStatusResponse: MessageType<AuthStatusResponse> = message<AuthStatusResponse>('AuthStatusResponse', {
  header: present(1, responseHeader),
  enabled: field(2, 'bool'),
  authRevision: field(3, 'uint64'),
});

/** `token` goes along with further calls, as their metadata `token`. */
interface AuthenticateResponse {
  readonly header: ResponseHeader;
  readonly token: string;
}
/** The wire form of `AuthenticateResponse`. */
const authenticateResponse: MessageType<AuthenticateResponse> = message<AuthenticateResponse>('AuthenticateResponse', {
  header: present(1, responseHeader),
  token: field(2, 'string'),
});

/** Names of roles: a user's, or all. */
interface AuthRolesResponse {
  readonly header: ResponseHeader;
  readonly roles: readonly string[];
}
/** The wire form of `AuthRolesResponse`. */
const authRolesResponse: MessageType<AuthRolesResponse> = message<AuthRolesResponse>('AuthRolesResponse', {
  header: present(1, responseHeader),
  roles: repeated(2, 'string'),
});

/** The names of all users. */
interface AuthUsersResponse {
  readonly header: ResponseHeader;
  readonly users: readonly string[];
}
/** The wire form of `AuthUsersResponse`. */
const authUsersResponse: MessageType<AuthUsersResponse> = message<AuthUsersResponse>('AuthUsersResponse', {
  header: present(1, responseHeader),
  users: repeated(2, 'string'),
});

/** What a role may do. */
interface AuthRoleGetResponse {
  readonly header: ResponseHeader;
  readonly perm: readonly Permission[];
}
/** The wire form of `AuthRoleGetResponse`. */
const authRoleGetResponse: MessageType<AuthRoleGetResponse> = message<AuthRoleGetResponse>('AuthRoleGetResponse', {
  header: present(1, responseHeader),
  perm: repeated(2, permission),
});

/** The service etcdserverpb.Auth. */
export const AUTH = {
  enable: grpcMethod('/etcdserverpb.Auth/AuthEnable', authRequest, authResponse),
  disable: grpcMethod('/etcdserverpb.Auth/AuthDisable', authRequest, authResponse),
  status: grpcMethod('/etcdserverpb.Auth/AuthStatus', authRequest, authStatusResponse),
  authenticate: grpcMethod('/etcdserverpb.Auth/Authenticate', authenticateRequest, authenticateResponse),
  userAdd: grpcMethod('/etcdserverpb.Auth/UserAdd', authUserAddRequest, authResponse),
  userGet: grpcMethod('/etcdserverpb.Auth/UserGet', authNameRequest, authRolesResponse),
  userList: grpcMethod('/etcdserverpb.Auth/UserList', authRequest, authUsersResponse),
  userDelete: grpcMethod('/etcdserverpb.Auth/UserDelete', authNameRequest, authResponse),
  userChangePassword: grpcMethod('/etcdserverpb.Auth/UserChangePassword', authPasswordRequest, authResponse),
  userGrantRole: grpcMethod('/etcdserverpb.Auth/UserGrantRole', authUserGrantRequest, authResponse),
  userRevokeRole: grpcMethod('/etcdserverpb.Auth/UserRevokeRole', authUserRevokeRequest, authResponse),
  roleAdd: grpcMethod('/etcdserverpb.Auth/RoleAdd', authNameRequest, authResponse),
  roleGet: grpcMethod('/etcdserverpb.Auth/RoleGet', authRoleRequest, authRoleGetResponse),
  roleList: grpcMethod('/etcdserverpb.Auth/RoleList', authRequest, authRolesResponse),
  roleDelete: grpcMethod('/etcdserverpb.Auth/RoleDelete', authRoleRequest, authResponse),
  roleGrantPermission: grpcMethod('/etcdserverpb.Auth/RoleGrantPermission', authGrantRequest, authResponse),
  roleRevokePermission: grpcMethod('/etcdserverpb.Auth/RoleRevokePermission', authRevokeRequest, authResponse),
};
