import { isConditionTrue } from './condition.ts';
import type { Node } from './objects.ts';

/** Whether the Node is a control board's. NodeRestriction keeps a board from giving itself this label. */
export function isControlBoard(node: Node): boolean {
  return node.metadata?.labels?.['node-role.kubernetes.io/control-plane'] !== undefined;
}

/** The control boards that are up. */
export function readyControlBoards(all: readonly Node[]): readonly Node[] {
  return all.filter((node) => isControlBoard(node) && isConditionTrue(node, 'Ready'));
}

/** The address at which other boards reach the Node. */
export function internalAddressOf({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
}
