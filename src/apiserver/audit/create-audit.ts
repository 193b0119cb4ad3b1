import { readFile } from 'node:fs/promises';
import { decodeText } from '../../api/decode-text.ts';
import { systemClock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import type { Runnable } from '../../process/run-together.ts';
import type { ApiServerOptions } from '../options.ts';
import { AuditLog } from './audit-log.ts';
import { AuditWebhook } from './audit-webhook.ts';
import { Auditor } from './auditor.ts';
import { parseAuditPolicy } from './policy.ts';

/** Who writes requests down, and what has to run for it; nobody and nothing without a policy. @throws Error for wrong files */
export async function createAudit(
  options: ApiServerOptions['audit'],
  log: Log,
): Promise<{ readonly auditor?: Auditor; readonly writing: readonly Runnable[] }> {
  if (options === undefined) return { writing: [] };
  const policy = parseAuditPolicy(decodeText(await readFile(options.policyFile)));
  await options.webhook?.read(); // a wrong file should not wait for the first event
  const sinks = [
    ...(options.log === undefined ? [] : [new AuditLog(options.log)]),
    ...(options.webhook === undefined ? [] : [new AuditWebhook(options.webhook)]),
  ];
  const write = (event: object): void => sinks.forEach((sink) => sink.write(event));
  return {
    auditor: new Auditor(policy, { write }, () => systemClock.nowMs()),
    writing: sinks.map((sink) => ({ run: async (signal) => sink.run(systemClock, log, signal) })),
  };
}
