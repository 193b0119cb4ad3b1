import type { Command } from 'commander';
import type { ApiServerOptions } from '../../apiserver/options.ts';
import { duration, readServer } from './review-webhook-flags.ts';

/** kube-apiserver's flags for the audit log. */
export interface AuditFlags {
  readonly auditPolicyFile?: string;
  readonly auditLogPath: string;
  readonly auditLogMaxage: string;
  readonly auditLogMaxbackup: string;
  readonly auditLogMaxsize: string;
  readonly auditWebhookConfigFile?: string;
  readonly auditWebhookInitialBackoff: string;
  readonly auditWebhookBatchMaxSize: string;
  readonly auditWebhookBatchMaxWait: string;
}

/** In memory: a log of requests would wear out the card that it is written to. */
const LOG_PATH = '/run/bramble/audit/audit.log';

/** Adds them to a command. */
export function addAuditFlags(command: Command): Command {
  return command
    .option('--audit-policy-file <file>', 'Policy that says what is written of which request')
    .option(
      '--audit-log-path <file>',
      'where to (the default is in memory and gone with the next start); empty: to no file',
      LOG_PATH,
    )
    .option('--audit-log-maxage <days>', 'how long older files are kept; 0: for ever', '0')
    .option('--audit-log-maxbackup <files>', 'how many older files are kept; 0: all', '2')
    .option('--audit-log-maxsize <megabytes>', 'how big one file gets', '10')
    .option('--audit-webhook-config-file <file>', 'kubeconfig of a server that collects them')
    .option('--audit-webhook-initial-backoff <duration>', 'pause after it has failed for the first time', '10s')
    .option('--audit-webhook-batch-max-size <events>', 'how many it gets at once', '400')
    .option('--audit-webhook-batch-max-wait <duration>', 'how long one waits for others', '30s');
}

/** What they come to. @throws Error for values that cannot be */
export function auditOptions(flags: AuditFlags): Pick<ApiServerOptions, 'audit'> {
  const { auditPolicyFile: policyFile, auditLogPath: path } = flags;
  if (policyFile === undefined) return {};
  const log = path !== '' && {
    path,
    maxAgeDays: count(flags.auditLogMaxage, '--audit-log-maxage', 0),
    maxBackups: count(flags.auditLogMaxbackup, '--audit-log-maxbackup', 0),
    maxSizeMegabytes: count(flags.auditLogMaxsize, '--audit-log-maxsize', 1),
  };
  const webhook = flags.auditWebhookConfigFile !== undefined && {
    read: readServer(flags.auditWebhookConfigFile),
    batchMaxSize: count(flags.auditWebhookBatchMaxSize, '--audit-webhook-batch-max-size', 1),
    batchMaxWaitMs: duration(flags.auditWebhookBatchMaxWait, '--audit-webhook-batch-max-wait'),
    initialBackoffMs: duration(flags.auditWebhookInitialBackoff, '--audit-webhook-initial-backoff'),
  };
  return { audit: { policyFile, ...(log ? { log } : {}), ...(webhook ? { webhook } : {}) } };
}

function count(text: string, flag: string, least: number): number {
  if (/^\d{1,9}$/.test(text) && Number(text) >= least) return Number(text);
  throw new Error(`${flag} must be a whole number from ${least} on: got '${text}'`);
}
