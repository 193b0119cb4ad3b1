import { serveUnary } from '../../wire/grpc/grpc-service.ts';
import type { ServedMethod } from '../../wire/grpc/grpc-service.ts';
import type { ServerCall } from '../../wire/grpc/grpc-server-call.ts';
import type { GrpcMethod } from '../../wire/grpc/grpc-method.ts';
import { NOBODY } from '../auth/auth-change.ts';
import type { AuthChange, Caller } from '../auth/auth-change.ts';
import { checkRoot } from '../auth/check-change.ts';
import { hashPassword, isPassword } from '../auth/password.ts';
import { newToken } from '../auth/token-table.ts';
import type { Backend } from '../backend.ts';
import { AUTH, PERMISSION } from '../etcd-api/auth.ts';
import { EtcdError } from '../etcd-api/etcd-error.ts';
import { answerHeader, answering } from './answer-header.ts';
import { callerOf, letManage } from './caller-of.ts';

/** What etcd shows of the role that may do everything, whatever was granted to it. */
const ROOT_PERMISSION = { permType: PERMISSION.readWrite, key: Buffer.alloc(0), rangeEnd: Buffer.from([0]) };

/** The methods of etcdserverpb.Auth. */
export function authService(backend: Backend): ServedMethod[] {
  const { auth } = backend.state;
  /** A method that changes users or roles and says no more than that it did. */
  const changing = <Req>(
    method: GrpcMethod<Req, object>,
    toChange: (request: Req) => AuthChange | Promise<AuthChange>,
  ): ServedMethod =>
    serveUnary(method, (request, call) =>
      answering(async () => {
        await letManage(backend, call);
        await propose(backend, await toChange(request), await callerOf(backend, call));
        return { header: answerHeader(backend) };
      }),
    );
  return [
    changing(AUTH.enable, () => ({ isEnabled: true })),
    changing(AUTH.disable, () => ({ isEnabled: false })),
    changing(AUTH.userAdd, async (request) => {
      const hashedPassword = request.options?.noPassword === true ? '' : await hashPassword(request.password);
      return { userAdd: { ...request, password: '', hashedPassword } };
    }),
    changing(AUTH.userDelete, (userDelete) => ({ userDelete })),
    changing(AUTH.userChangePassword, async ({ name, password }) => ({
      userChangePassword: { name, password: '', hashedPassword: await hashPassword(password) },
    })),
    changing(AUTH.userGrantRole, (userGrantRole) => ({ userGrantRole })),
    changing(AUTH.userRevokeRole, (userRevokeRole) => ({ userRevokeRole })),
    changing(AUTH.roleAdd, (roleAdd) => ({ roleAdd })),
    changing(AUTH.roleDelete, (roleDelete) => ({ roleDelete })),
    changing(AUTH.roleGrantPermission, (roleGrantPermission) => ({ roleGrantPermission })),
    changing(AUTH.roleRevokePermission, (roleRevokePermission) => ({ roleRevokePermission })),
    serveUnary(AUTH.authenticate, ({ name, password }) =>
      answering(async () => ({ token: await authenticate(backend, name, password), header: answerHeader(backend) })),
    ),
    serveUnary(AUTH.status, (_request, call) =>
      answering(async () => {
        await readAsRoot(backend, call);
        return { header: answerHeader(backend), enabled: auth.isEnabled, authRevision: auth.revision };
      }),
    ),
    serveUnary(AUTH.userList, (_request, call) =>
      answering(async () => {
        await readAsRoot(backend, call);
        return { header: answerHeader(backend), users: auth.users.map(({ name }) => name) };
      }),
    ),
    serveUnary(AUTH.roleList, (_request, call) =>
      answering(async () => {
        await readAsRoot(backend, call);
        return { header: answerHeader(backend), roles: auth.roles.map(({ name }) => name) };
      }),
    ),
    serveUnary(AUTH.userGet, ({ name }, call) =>
      answering(async () => {
        await readAsRoot(backend, call, (user) => user === name);
        return { header: answerHeader(backend), roles: auth.user(name).roles };
      }),
    ),
    serveUnary(AUTH.roleGet, ({ role }, call) =>
      answering(async () => {
        await readAsRoot(backend, call, (user) => auth.hasRole(user, role));
        const { name, permissions } = auth.role(role);
        return { header: answerHeader(backend), perm: name === 'root' ? [ROOT_PERMISSION] : permissions };
      }),
    ),
  ];
}

async function propose(backend: Backend, auth: AuthChange, caller?: Caller): Promise<void> {
  await backend.propose({ auth, caller });
}

/** Lets `root` read what is known of users and roles, and whom else it concerns. @throws EtcdError */
async function readAsRoot(
  backend: Backend,
  call: ServerCall,
  concerns: (user: string) => boolean = () => false,
): Promise<void> {
  await backend.readBarrier();
  const by = (await callerOf(backend, call)) ?? NOBODY;
  if (by.user === '' || !concerns(by.user)) checkRoot(backend.state.auth, by);
}

/** Gives a token for a name and its password. @throws EtcdError AuthFailed, AuthNotEnabled */
async function authenticate(backend: Backend, name: string, password: string): Promise<string> {
  const { auth } = backend.state;
  await backend.readBarrier();
  for (;;) {
    if (!auth.isEnabled) throw new EtcdError('AuthNotEnabled');
    const { revision } = auth;
    const user = auth.users.find((one) => one.name === name);
    if (user === undefined || !(await isPassword(password, user.password))) throw new EtcdError('AuthFailed');
    const token = newToken();
    await propose(backend, { token: { user: name, token } });
    // The password changed while it was checked: the user has to log in again.
    if (auth.revision === revision) return token;
  }
}
