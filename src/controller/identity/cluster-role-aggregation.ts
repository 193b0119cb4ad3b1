import { isDeepStrictEqual } from 'node:util';
import type { ClusterRole, PolicyRule } from '../../api/objects.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { clusterRoles } from '../../client/resources.ts';
import { type CreateController, keyOf, queuedController } from '../controller.ts';

/**
 * Writes into each aggregated ClusterRole the rules that it collects, for those who read it (pkg/controller/
 * clusterroleaggregation). The API server collects them itself for what it decides.
 */
export const createClusterRoleAggregation: CreateController = (context) => {
  const informer = context.informers.of(clusterRoles);
  return queuedController({
    name: 'clusterrole-aggregation',
    context,
    needs: [informer],
    connect: (queue) => {
      informer.onChange(() => {
        for (const role of informer.lister.list()) if (role.aggregationRule !== undefined) queue.add(keyOf(role));
      });
    },
    reconcile: async (name, signal) => {
      const role = informer.lister.get('', name);
      if (role?.aggregationRule === undefined) return;
      const rules = collectRules(role, informer.lister.list());
      if (isDeepStrictEqual(rules, role.rules ?? [])) return;
      await context.client.update(clusterRoles, { ...role, rules: [...rules] }, { signal });
    },
  });
};

/** The rules of all roles that the selectors find, by name, each rule once. */
function collectRules(role: ClusterRole, all: readonly ClusterRole[]): readonly PolicyRule[] {
  const byName = all.toSorted((a, b) => ((a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1));
  const found = (role.aggregationRule?.clusterRoleSelectors ?? []).flatMap((selector) =>
    byName.filter(
      ({ metadata }) =>
        metadata?.name !== role.metadata?.name && matchesLabels(selectorOf(selector) ?? [], metadata?.labels),
    ),
  );
  const rules = found.flatMap((other) => other.rules ?? []);
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}
