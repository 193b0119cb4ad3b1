import t from 'tap';
import {
  CLUSTER_ROLE_BINDINGS,
  CLUSTER_ROLES,
  ROLE_BINDINGS,
  ROLES,
} from '../../src/apiserver/authorization/bootstrap/bootstrap-policy.ts';
import { isGrowth } from '../../src/store/growth.ts';
import { StateMachine } from '../../src/store/state-machine.ts';

function grows(key: string, value: string): boolean {
  const rest = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  return isGrowth(new StateMachine().store, { put: { key: Buffer.from(key), value: Buffer.from(value), ...rest } });
}

void t.test("a full store takes Bramble's roles: after an upgrade no API server is ready without them", (t) => {
  const own = [...CLUSTER_ROLES, ...CLUSTER_ROLE_BINDINGS, ...ROLES, ...ROLE_BINDINGS].filter(({ metadata }) =>
    metadata?.name?.startsWith('bramble:'),
  );
  const refused = own.flatMap((object) => {
    const { namespace, name } = object.metadata ?? {};
    const key = ['/registry', `${object.kind?.toLowerCase()}s`, namespace, name].filter(Boolean).join('/');
    return grows(key, JSON.stringify(object)) ? [key] : [];
  });
  t.not(own.length, 0);
  t.same(refused, []);
  t.ok(grows('/registry/clusterroles/mine', '{}'));
  t.ok(grows('/registry/roles/default/bramble:mine', '{}'));
  t.end();
});
