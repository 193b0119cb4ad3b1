import { Command } from 'commander';
import type { ApiServerOptions } from '../../apiserver/options.ts';
import { addAuditFlags, type AuditFlags, auditOptions } from './audit-flags.ts';
import { addAuthenticationFlags, type AuthenticationFlags, authenticationOptions } from './authentication-flags.ts';
import { addReviewWebhookFlags, type ReviewWebhookFlags, reviewWebhookOptions } from './review-webhook-flags.ts';

/** Flags of kube-apiserver that `bramble apiserver` takes, and boards by `apiServerFlags` in their configuration. */
export interface SharedServerFlags extends ReviewWebhookFlags, AuditFlags, AuthenticationFlags {
  readonly encryptionProviderConfig?: string;
}

/** Adds them to a command. */
export function addSharedServerFlags(command: Command): Command {
  return addAuthenticationFlags(addAuditFlags(addReviewWebhookFlags(command))).option(
    '--encryption-provider-config <file>',
    'EncryptionConfiguration: what is encrypted in the store',
  );
}

/** What they come to. @throws Error for values that cannot be */
export function sharedServerOptions(flags: SharedServerFlags): Partial<ApiServerOptions> {
  const { encryptionProviderConfig: providerConfigFile } = flags;
  return {
    ...reviewWebhookOptions(flags),
    ...auditOptions(flags),
    ...authenticationOptions(flags),
    ...(providerConfigFile === undefined ? {} : { encryption: { providerConfigFile } }),
  };
}

/** The same from a list as `['--name=value']`. @throws Error for a flag that there is not */
export function parseServerFlags(list: readonly string[]): Partial<ApiServerOptions> {
  const command = addSharedServerFlags(new Command('apiServerFlags'))
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  return sharedServerOptions(command.parse(list, { from: 'user' }).opts<SharedServerFlags>());
}
