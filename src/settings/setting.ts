import type { Schema } from './schema.ts';

/** One row of the table of settings. */
export interface Setting<T = unknown> {
  /**
   * Where the value lives, and so how it changes.
   * - `cluster`: in the ConfigMap kube-system/bramble-network; parts follow it without a restart.
   * - `board`: in each board's /etc/bramble/config.yaml; its parts restart.
   * - `system`: in the operating system; the playbook sets it.
   * - `shelf`: only the commands on the owner's machine read it.
   */
  readonly scope: 'cluster' | 'board' | 'system' | 'shelf';
  readonly type: Schema<T>;
  readonly default?: T;
  /** A sentence or two, for editors and docs/settings.md. */
  readonly about: string;
  /** Where in bramble.yaml it may stand. Default: `top` for the scopes cluster and shelf, `both` for the others. */
  readonly place?: 'top' | 'board' | 'both';
  /** It cannot change once the cluster is founded. */
  readonly isFixed?: true;
  /** Its released name in inventories, where that is not `bramble_` and the name in snake case. */
  readonly variable?: string;
  /** Its released key in the ConfigMap or in config.yaml, where that is not its name. */
  readonly key?: string;
}

/** Where in bramble.yaml the setting may stand. */
export function placeOf({ scope, place }: Setting): 'top' | 'board' | 'both' {
  return place ?? (scope === 'cluster' || scope === 'shelf' ? 'top' : 'both');
}

/** The setting's name in an inventory; undefined when the playbook has no use for it. */
export function variableOf(name: string, { scope, variable }: Setting): string | undefined {
  if (variable !== undefined || scope === 'shelf') return variable;
  return `bramble_${name.replaceAll(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`)}`;
}
