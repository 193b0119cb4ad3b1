import type { ValidatingAdmissionPolicy } from '../../../api/objects.ts';
import { ignoring } from '../../../api/status.ts';
import type { Clock } from '../../../process/clock.ts';
import type { Log } from '../../../process/log.ts';
import { pause } from '../../../process/pause.ts';
import type { Registry } from '../../registry/registry.ts';
import { typeWarnings } from './type-warnings.ts';

const POLICIES = 'validatingadmissionpolicies.admissionregistration.k8s.io';
const RETRY_MS = 1000;

interface ChecksOptions {
  readonly registry: Registry;
  readonly clock: Clock;
  readonly log: Log;
}

/** Says in the status of each ValidatingAdmissionPolicy, once per generation, what its expressions do wrong with types. */
export async function runTypeChecks({ registry, clock, log }: ChecksOptions, signal: AbortSignal): Promise<void> {
  const due = new Map<string, ValidatingAdmissionPolicy>();
  let wake = new AbortController();
  const queue = (policy: ValidatingAdmissionPolicy): void => {
    const name = policy.metadata?.name ?? '';
    if (isChecked(policy)) due.delete(name);
    else due.set(name, policy);
    if (due.size > 0) wake.abort();
  };
  const observer = {
    onReplace: (policies: Iterable<ValidatingAdmissionPolicy>) => {
      due.clear();
      for (const policy of policies) queue(policy);
    },
    onUpsert: queue,
    onDelete: ({ metadata }: ValidatingAdmissionPolicy) => void due.delete(metadata?.name ?? ''),
  };
  await registry.observe(POLICIES, observer, signal);
  while (!signal.aborted) {
    wake = new AbortController();
    let waitMs = Infinity;
    for (const [name, policy] of due) {
      try {
        await check(registry, policy);
        due.delete(name);
      } catch (error) {
        if (signal.aborted) return;
        log.warn('could not check the types of a policy, trying again', { name, error });
        waitMs = RETRY_MS;
      }
    }
    await pause(clock, waitMs, AbortSignal.any([signal, wake.signal]));
  }
}

function isChecked({ metadata, status }: ValidatingAdmissionPolicy): boolean {
  return (metadata?.generation ?? 0) <= (status?.observedGeneration ?? 0);
}

async function check(registry: Registry, { metadata }: ValidatingAdmissionPolicy): Promise<void> {
  const write = registry.update<ValidatingAdmissionPolicy>(
    POLICIES,
    '',
    metadata?.name ?? '',
    (current) => {
      if (isChecked(current)) return null;
      const expressionWarnings = typeWarnings(current, registry.kinds);
      const typeChecking = expressionWarnings.length === 0 ? {} : { expressionWarnings };
      const observedGeneration = current.metadata?.generation ?? 0;
      return { ...current, status: { ...current.status, observedGeneration, typeChecking } };
    },
    'status',
  );
  await write.catch(ignoring('NotFound')); // gone meanwhile
}
