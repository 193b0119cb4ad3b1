import type { Nft } from '../../host/nft.ts';
import { TableCommands } from '../../nft/command.ts';
import type { Family } from '../../nft/expression.ts';
import { FragmentTable } from '../../nft/fragment-table.ts';
import type { Fragment } from '../../nft/table.ts';
import { planPolicies, type PolicyWorld } from './policy-plan.ts';
import { closedIpv6Table, policyTable } from './policy-table.ts';

/** The policies' table of one family, and what the kernel has of it. */
export class PolicyRules {
  readonly #family: Family;
  readonly #isClosed: boolean;
  readonly #table: FragmentTable;
  /** The table's content as text, by owner. */
  readonly #planned = new Map<string, string>();
  #isKernelKnown = false;
  #isRemoved = false;

  /** @param kind `closed-ip6` lets no IPv6 pass from a pod to another */
  constructor(kind: Family | 'closed-ip6') {
    this.#isClosed = kind === 'closed-ip6';
    this.#family = kind === 'ip' ? 'ip' : 'ip6';
    this.#table = new FragmentTable(this.#isClosed ? closedIpv6Table() : policyTable(this.#family));
  }

  /** Whether the last transaction emptied something that the next one deletes. */
  get hasStale(): boolean {
    return this.#table.hasStale;
  }

  /** Makes the next transaction write the whole table. */
  forget(): void {
    this.#isKernelKnown = false;
  }

  async apply(world: PolicyWorld, nft: Nft, signal: AbortSignal): Promise<void> {
    if (!this.#isClosed) this.#plan(planPolicies(world, this.#family));
    const commands = this.#isKernelKnown ? this.#table.changes() : this.#table.replacement();
    this.#isRemoved = false;
    this.#isKernelKnown = false; // until the answer says otherwise
    await nft.apply(commands, signal);
    this.#isKernelKnown = true;
  }

  async remove(nft: Nft, signal: AbortSignal): Promise<void> {
    if (this.#isRemoved) return;
    this.#isKernelKnown = false;
    const table = new TableCommands(policyTable(this.#family));
    await nft.apply([table.addTable(), table.deleteTable()], signal);
    this.#isRemoved = true;
  }

  #plan(wanted: ReadonlyMap<string, Fragment>): void {
    for (const owner of this.#planned.keys())
      if (!wanted.has(owner)) {
        this.#planned.delete(owner);
        this.#table.set(owner, undefined);
      }
    for (const [owner, fragment] of wanted) {
      const text = textOf(fragment);
      if (this.#planned.get(owner) === text) continue;
      this.#planned.set(owner, text);
      this.#table.set(owner, fragment);
    }
  }
}

function textOf({ chains, sets, elements }: Fragment): string {
  return JSON.stringify([[...chains], [...sets], Array.from(elements, ([name, keys]) => [name, [...keys]])]);
}
