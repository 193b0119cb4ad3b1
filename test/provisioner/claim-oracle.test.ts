import t from 'tap';
import { runClaimOracle } from './claim-oracle.ts';

const LIMIT = { timeout: 600_000 };
t.setTimeout(LIMIT.timeout);

// The long run: node test/provisioner/claim-oracle.ts
void t.test('generated lives of claims leave the bytes that the model has', LIMIT, async (t) => {
  const steps = await runClaimOracle({ seed: 1, steps: 40, resticStepsMax: 1 });
  for (const kind of ['create', 'write', 'delete', 'restore', 'copy'])
    t.match(steps.join(), new RegExp(`\\b${kind} \\w+/`));
});
