import t from 'tap';
import type { ClusterRole } from '../../../src/api/objects.ts';
import { clusterRoles } from '../../../src/client/resources.ts';
import { createClusterRoleAggregation } from '../../../src/controller/identity/cluster-role-aggregation.ts';
import { startCluster } from '../cluster.ts';

function role(name: string, labels: Record<string, string>, more: Partial<ClusterRole>): ClusterRole {
  return { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name, labels }, ...more };
}

void t.test('an aggregated ClusterRole shows the rules that it collects', async (t) => {
  const cluster = startCluster(t, [createClusterRoleAggregation]);
  const rule = (resource: string) => ({ apiGroups: [''], resources: [resource], verbs: ['get'] });
  const clusterRoleSelectors = [{ matchLabels: { to: 'view' } }];
  await cluster.client.create(clusterRoles, role('view', {}, { aggregationRule: { clusterRoleSelectors } }));
  await cluster.client.create(clusterRoles, role('b', { to: 'view' }, { rules: [rule('pods'), rule('services')] }));
  await cluster.client.create(clusterRoles, role('a', { to: 'view' }, { rules: [rule('pods')] }));
  await cluster.client.create(clusterRoles, role('c', { to: 'edit' }, { rules: [rule('secrets')] }));
  await cluster.settle();
  const { rules } = await cluster.client.get(clusterRoles, '', 'view');
  t.same(rules, [rule('pods'), rule('services')], 'by name, each rule once');
});
