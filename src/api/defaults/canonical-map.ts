import { canonicalQuantity, isQuantity, parseNano } from '../quantity.ts';

const MILLI = 1_000_000n;

/**
 * Rewrites each quantity in its canonical form, rounded up to thousandths (SetDefaults_ResourceList). Other values stay as
 * they are, for the validation to name.
 */
export function canonicalMap(resources: Record<string, string | number> | undefined): void {
  if (resources === undefined) return;
  for (const [name, quantity] of Object.entries(resources)) {
    if (!isQuantity(quantity)) continue;
    const nano = parseNano(quantity);
    resources[name] = canonicalQuantity(nano % MILLI === 0n ? quantity : `${nano / MILLI + (nano < 0n ? -1n : 1n)}m`);
  }
}
