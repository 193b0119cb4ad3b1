import type { Nft } from '../../host/nft.ts';
import type { Family } from '../../nft/expression.ts';
import { FragmentTable } from '../../nft/fragment-table.ts';
import type { Fragment } from '../../nft/table.ts';
import { planPolicies, type PolicyWorld } from './policy-plan.ts';
import { policyTable } from './policy-table.ts';

/** The policies' table of one family, and what the kernel has of it. */
export class PolicyRules {
  readonly family: Family;
  readonly #table: FragmentTable;
  /** The table's content as text, by owner. */
  readonly #planned = new Map<string, string>();
  #isKernelKnown = false;

  constructor(family: Family) {
    this.family = family;
    this.#table = new FragmentTable(policyTable(family));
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
    this.#plan(planPolicies(world, this.family));
    const commands = this.#isKernelKnown ? this.#table.changes() : this.#table.replacement();
    this.#isKernelKnown = false; // until the answer says otherwise
    await nft.apply(commands, signal);
    this.#isKernelKnown = true;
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
