import { readFile } from 'node:fs/promises';
import { decodeText } from '../../api/decode-text.ts';
import type { Log } from '../../process/log.ts';
import { followFile } from '../follow-file.ts';
import { parseAbac } from './abac-authorizer.ts';
import { type AuthorizerSetting, parseAuthorization, type ReadServer } from './configuration.ts';
import type { AccessWebhook } from './webhook-authorizer.ts';

/** Who is asked, in this order, after `system:masters` (`--authorization-mode`). */
export interface AuthorizationModes {
  readonly modes: readonly AuthorizerSetting['type'][];
  /** Asked in the mode `Webhook`. */
  readonly webhook?: AccessWebhook;
  /** Policies of the mode `ABAC`. */
  readonly policyFile?: string;
  /** An AuthorizationConfiguration in the place of `modes`; a change of the file is taken over without a restart. */
  readonly configuration?: { readonly file: string; readonly readServer: ReadServer };
}

/** What the modes come to. */
export interface AuthorizerSettings {
  /** Another value takes the place of the last. */
  readonly current: () => readonly AuthorizerSetting[];
  readonly policies: ReturnType<typeof parseAbac>;
}

export const NODE_AND_RBAC: AuthorizerSettings = settingsOf([{ type: 'Node' }, { type: 'RBAC' }]);

/** @throws Error for wrong files */
export async function readAuthorizers(
  { modes, webhook, policyFile, configuration }: AuthorizationModes,
  log: Log,
): Promise<AuthorizerSettings> {
  await webhook?.read(); // a wrong file should not wait for the first question
  const policies = policyFile === undefined ? [] : parseAbac(decodeText(await readFile(policyFile)));
  if (configuration === undefined)
    return settingsOf(
      modes.flatMap((type): AuthorizerSetting[] => {
        if (type !== 'Webhook') return [{ type }];
        return webhook === undefined ? [] : [{ type, webhook }];
      }),
      policies,
    );
  const { file, readServer } = configuration;
  return { current: await followFile(file, (text) => parseAuthorization(text, readServer), log), policies };
}

function settingsOf(
  fixed: readonly AuthorizerSetting[],
  policies: AuthorizerSettings['policies'] = [],
): AuthorizerSettings {
  return { current: () => fixed, policies };
}
