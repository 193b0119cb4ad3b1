import { readFile } from 'node:fs/promises';
import { decodeText } from '../../api/decode-text.ts';
import type { Log } from '../../process/log.ts';
import { followFile } from '../follow-file.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';
import { type JwtIssuer, parseAuthentication } from './oidc/configuration.ts';
import { oidcAuthenticator } from './oidc/oidc-authenticator.ts';
import { tokenFileAuthenticator } from './token-file.ts';

/** Tokens from outside of the cluster; the names are those of kube-apiserver's flags. */
export interface OutsideTokens {
  readonly tokenAuthFile?: string;
  /** An AuthenticationConfiguration; a change of the file is taken over without a restart. */
  readonly authenticationConfig?: string;
  /** Configuration made from the --oidc-… flags, where there is no such file. */
  readonly issuer?: () => Promise<JwtIssuer>;
}

/** What the settings come to. */
export interface OutsideUsers {
  /** Who believes their tokens. */
  readonly tokens: readonly TokenAuthenticator[];
  /** Whether a path may be asked for without any credential. */
  readonly isOpen: (path: string) => boolean;
}

/** @throws Error for wrong files */
export async function outsideTokens(
  { tokenAuthFile, authenticationConfig, issuer }: OutsideTokens,
  { nowMs, log }: { readonly nowMs: () => number; readonly log: Log },
): Promise<OutsideUsers> {
  const found: TokenAuthenticator[] = [];
  if (tokenAuthFile !== undefined) found.push(tokenFileAuthenticator(decodeText(await readFile(tokenAuthFile))));
  const configuration =
    authenticationConfig === undefined ? undefined : await followFile(authenticationConfig, parseAuthentication, log);
  if (configuration !== undefined) found.push(oidcAuthenticator(() => configuration().issuers, nowMs));
  if (issuer !== undefined) {
    const issuers = [await issuer()];
    found.push(oidcAuthenticator(() => issuers, nowMs));
  }
  return { tokens: found, isOpen: (path) => configuration?.().anonymousPaths?.includes(path) ?? true };
}
