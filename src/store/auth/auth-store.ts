import { field, message, repeated } from '../../protobuf/protobuf.ts';
import { permission, PERMISSION, userOptions } from '../etcd-api/auth.ts';
import type {
  AuthGrantRequest,
  AuthPasswordRequest,
  AuthRevokeRequest,
  AuthUserAddRequest,
  Permission,
  UserOptions,
} from '../etcd-api/auth.ts';
import { EtcdError } from '../etcd-api/etcd-error.ts';
import { keyOf } from '../mvcc/key-history.ts';
import type { KeyRange } from '../mvcc/mvcc-store.ts';
import { rangeOf } from '../mvcc/range-query.ts';
import type { AuthChange } from './auth-change.ts';
import { KeySpans } from './key-spans.ts';

/** Somebody who may use the store; the password as bcrypt's text. As etcd keeps it. */
export interface User {
  readonly name: string;
  readonly password: Buffer;
  readonly roles: readonly string[];
  readonly options: UserOptions | undefined;
}
/** The stored form of `User`, etcd's too. */
export const user = message<User>('User', {
  name: field(1, 'string'),
  password: field(2, 'bytes'),
  roles: repeated(3, 'string'),
  options: field(4, userOptions),
});

/** What its users may do. */
export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}
/** The stored form of `Role`, etcd's too. */
export const role = message<Role>('Role', { name: field(1, 'string'), permissions: repeated(2, permission) });

/** All of it, as a checkpoint holds it. */
export interface StoredAuth {
  readonly isEnabled: boolean;
  readonly revision: number;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}
/** The stored form of `StoredAuth`. */
export const storedAuth = message<StoredAuth>('StoredAuth', {
  isEnabled: field(1, 'bool'),
  revision: field(2, 'uint64'),
  users: repeated(3, user),
  roles: repeated(4, role),
});

/** The user without whom rights cannot be switched on, and the role that may do everything. */
const ROOT = 'root';
/** Revision of a store that knows no user yet, as in etcd. */
const REVISION_MIN = 1;

/** Users, roles, and whether their rights are asked for: part of the replicated state, as etcd's auth store. */
export class AuthStore {
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  /** What each user may read and write, worked out when it is first asked for. */
  readonly #spans = new Map<string, { readonly read: KeySpans; readonly write: KeySpans }>();
  #isEnabled = false;
  #revision = REVISION_MIN;

  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** Counts the changes. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether no user or role was ever made. */
  get isBlank(): boolean {
    return this.#revision === REVISION_MIN;
  }

  get users(): readonly User[] {
    return [...this.#users.values()].toSorted(byName);
  }

  get roles(): readonly Role[] {
    return [...this.#roles.values()].toSorted(byName);
  }

  /** @throws EtcdError UserNotFound */
  user(name: string): User {
    return found(this.#users.get(name), 'UserNotFound');
  }

  /** @throws EtcdError RoleNotFound */
  role(name: string): Role {
    return found(this.#roles.get(name), 'RoleNotFound');
  }

  hasRole(name: string, wanted: string): boolean {
    return this.#users.get(name)?.roles.includes(wanted) ?? false;
  }

  /** Whether the user may do everything. */
  isRoot(name: string): boolean {
    return this.hasRole(name, ROOT);
  }

  /** Whether the user may read or write every key of the range. */
  allows(name: string, verb: 'read' | 'write', range: KeyRange): boolean {
    const known = this.#users.get(name);
    if (known === undefined) return false;
    if (this.isRoot(name)) return true;
    let spans = this.#spans.get(name);
    if (spans === undefined) {
      spans = this.#spansOf(known);
      this.#spans.set(name, spans);
    }
    return spans[verb].covers(range);
  }

  /** Puts a change into force. @throws EtcdError */
  change(change: AuthChange): void {
    if (change.isEnabled !== undefined) this.#setEnabled(change.isEnabled);
    else if (change.userAdd !== undefined) this.#addUser(change.userAdd);
    else if (change.userDelete !== undefined) this.#deleteUser(change.userDelete.name);
    else if (change.userChangePassword !== undefined) this.#changePassword(change.userChangePassword);
    else if (change.userGrantRole !== undefined) this.#grantRole(change.userGrantRole.user, change.userGrantRole.role);
    else if (change.userRevokeRole !== undefined)
      this.#revokeRole(change.userRevokeRole.name, change.userRevokeRole.role);
    else if (change.roleAdd !== undefined) this.#addRole(change.roleAdd.name);
    else if (change.roleDelete !== undefined) this.#deleteRole(change.roleDelete.role);
    else if (change.roleGrantPermission !== undefined) this.#grantPermission(change.roleGrantPermission);
    else if (change.roleRevokePermission !== undefined) this.#revokePermission(change.roleRevokePermission);
    else if (change.token !== undefined && !this.#isEnabled) throw new EtcdError('AuthNotEnabled');
  }

  store(): StoredAuth {
    return { isEnabled: this.#isEnabled, revision: this.#revision, users: this.users, roles: this.roles };
  }

  /** Takes over what was stored; undefined: nobody is known. Copies, for what is decoded are views of whole chunks. */
  restore(stored: StoredAuth | undefined): void {
    this.#users.clear();
    this.#roles.clear();
    this.#spans.clear();
    for (const one of stored?.users ?? []) this.#users.set(one.name, { ...one, password: Buffer.from(one.password) });
    for (const one of stored?.roles ?? [])
      this.#roles.set(one.name, { ...one, permissions: one.permissions.map(copyOf) });
    this.#isEnabled = stored?.isEnabled ?? false;
    this.#revision = Math.max(stored?.revision ?? 0, REVISION_MIN);
  }

  #setEnabled(isEnabled: boolean): void {
    if (isEnabled === this.#isEnabled) return;
    if (isEnabled) {
      if (!this.#users.has(ROOT)) throw new EtcdError('RootUserNotExist');
      if (!this.isRoot(ROOT)) throw new EtcdError('RootRoleNotExist');
    } else this.#changed();
    this.#isEnabled = isEnabled;
  }

  #addUser({ name, options, hashedPassword }: AuthUserAddRequest): void {
    if (name === '') throw new EtcdError('UserEmpty');
    if (this.#users.has(name)) throw new EtcdError('UserAlreadyExist');
    this.#setUser({ name, password: passwordOf(options, hashedPassword), roles: [], options });
  }

  #deleteUser(name: string): void {
    if (this.#isEnabled && name === ROOT) throw new EtcdError('InvalidAuthMgmt');
    this.user(name);
    this.#users.delete(name);
    this.#changed();
  }

  #changePassword({ name, hashedPassword }: AuthPasswordRequest): void {
    const known = this.user(name);
    this.#setUser({ ...known, password: passwordOf(known.options, hashedPassword) });
  }

  #grantRole(name: string, granted: string): void {
    const known = this.user(name);
    if (granted !== ROOT) this.role(granted);
    if (known.roles.includes(granted)) return;
    this.#setUser({ ...known, roles: [...known.roles, granted].toSorted() });
  }

  #revokeRole(name: string, revoked: string): void {
    if (this.#isEnabled && name === ROOT && revoked === ROOT) throw new EtcdError('InvalidAuthMgmt');
    const known = this.user(name);
    if (!known.roles.includes(revoked)) throw new EtcdError('RoleNotGranted');
    this.#setUser({ ...known, roles: known.roles.filter((one) => one !== revoked) });
  }

  #addRole(name: string): void {
    if (name === '') throw new EtcdError('RoleEmpty');
    if (this.#roles.has(name)) throw new EtcdError('RoleAlreadyExist');
    this.#setRole({ name, permissions: [] });
  }

  #deleteRole(name: string): void {
    if (this.#isEnabled && name === ROOT) throw new EtcdError('InvalidAuthMgmt');
    this.role(name);
    this.#roles.delete(name);
    for (const known of this.#users.values())
      this.#users.set(known.name, { ...known, roles: known.roles.filter((one) => one !== name) });
    this.#changed();
  }

  #grantPermission({ name, perm }: AuthGrantRequest): void {
    if (perm === undefined) throw new EtcdError('PermissionNotGiven');
    if (!isValidRange(perm)) throw new EtcdError('InvalidAuthMgmt');
    const known = this.role(name);
    const others = known.permissions.filter((one) => !isSameRange(one, perm));
    const permissions = [...others, copyOf(perm)].toSorted((a, b) => Buffer.compare(a.key, b.key));
    this.#setRole({ name, permissions });
  }

  #revokePermission(revoked: AuthRevokeRequest): void {
    const known = this.role(revoked.role);
    const permissions = known.permissions.filter((one) => !isSameRange(one, revoked));
    if (permissions.length === known.permissions.length) throw new EtcdError('PermissionNotGranted');
    this.#setRole({ name: known.name, permissions });
  }

  #setUser(changed: User): void {
    this.#users.set(changed.name, changed);
    this.#changed();
  }

  #setRole(changed: Role): void {
    this.#roles.set(changed.name, changed);
    this.#changed();
  }

  #changed(): void {
    this.#revision += 1;
    this.#spans.clear();
  }

  #spansOf({ roles }: User) {
    const permissions = roles.flatMap((name) => this.#roles.get(name)?.permissions ?? []);
    const spans = (without: number): KeySpans =>
      new KeySpans(
        permissions.filter(({ permType }) => permType !== without).map(({ key, rangeEnd }) => rangeOf(key, rangeEnd)),
      );
    return { read: spans(PERMISSION.write), write: spans(PERMISSION.read) };
  }
}

function found<T>(known: T | undefined, reason: 'UserNotFound' | 'RoleNotFound'): T {
  if (known === undefined) throw new EtcdError(reason);
  return known;
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return Buffer.compare(Buffer.from(a.name), Buffer.from(b.name));
}

function passwordOf(options: UserOptions | undefined, hashedPassword: string): Buffer {
  return options?.noPassword === true ? Buffer.alloc(0) : Buffer.from(hashedPassword, 'base64');
}

type ByteRange = Pick<Permission, 'key' | 'rangeEnd'>;

function isSameRange(a: ByteRange, b: ByteRange): boolean {
  return a.key.equals(b.key) && a.rangeEnd.equals(b.rangeEnd);
}

function copyOf({ permType, key, rangeEnd }: Permission): Permission {
  return { permType, key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) };
}

function isValidRange({ key, rangeEnd }: ByteRange): boolean {
  if (key.length === 0) return false;
  const { end } = rangeOf(key, rangeEnd);
  return end === undefined || end === null || keyOf(key) < end;
}
