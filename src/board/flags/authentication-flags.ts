import { readFile } from 'node:fs/promises';
import type { Command } from 'commander';
import type { JwtIssuer } from '../../apiserver/authentication/oidc/configuration.ts';
import type { ApiServerOptions } from '../../apiserver/options.ts';
import { split } from './flag-values.ts';

/** kube-apiserver's flags for tokens from outside of the cluster. */
export interface AuthenticationFlags {
  readonly tokenAuthFile?: string;
  readonly authenticationConfig?: string;
  readonly oidcIssuerUrl?: string;
  readonly oidcClientId?: string;
  readonly oidcCaFile?: string;
  readonly oidcUsernameClaim: string;
  readonly oidcUsernamePrefix?: string;
  readonly oidcGroupsClaim?: string;
  readonly oidcGroupsPrefix: string;
  readonly oidcSigningAlgs: string;
  readonly oidcRequiredClaim: string[];
}

/** Adds them to a command, with upstream's defaults. */
export function addAuthenticationFlags(command: Command): Command {
  return command
    .option('--token-auth-file <file>', 'tokens and their users: token,user,uid,"group1,group2"')
    .option('--authentication-config <file>', 'AuthenticationConfiguration: whose JWTs are believed')
    .option('--oidc-issuer-url <url>', 'OpenID Connect issuer whose tokens are believed')
    .option('--oidc-client-id <id>', 'whom its tokens must be for')
    .option('--oidc-ca-file <file>', "the issuer's authority (default: the system's)")
    .option('--oidc-username-claim <claim>', 'claim that is the user name', 'sub')
    .option('--oidc-username-prefix <prefix>', 'put before it; - is none (default: the issuer and #, none for email)')
    .option('--oidc-groups-claim <claim>', "claim that is the user's groups")
    .option('--oidc-groups-prefix <prefix>', 'put before each', '')
    .option('--oidc-signing-algs <names>', 'signatures that are good, separated by commas', 'RS256')
    .option('--oidc-required-claim <name=value...>', 'what a token must say, too', []);
}

/** What they come to. @throws Error for flags that do not go together */
export function authenticationOptions(flags: AuthenticationFlags): Pick<ApiServerOptions, 'outsideTokens'> {
  const { tokenAuthFile, authenticationConfig, oidcIssuerUrl: url, oidcClientId: client } = flags;
  if ((url === undefined) !== (client === undefined))
    throw new Error('--oidc-issuer-url and --oidc-client-id go together');
  if (url !== undefined && authenticationConfig !== undefined)
    throw new Error('--authentication-config and --oidc-… flags cannot be used together');
  if (url !== undefined && !url.startsWith('https://'))
    throw new Error(`--oidc-issuer-url must begin with https://: got '${url}'`);
  const issuer = url === undefined || client === undefined ? undefined : async () => issuerOf(flags, url, client);
  return {
    outsideTokens: {
      ...(tokenAuthFile === undefined ? {} : { tokenAuthFile }),
      ...(authenticationConfig === undefined ? {} : { authenticationConfig }),
      ...(issuer === undefined ? {} : { issuer }),
    },
  };
}

async function issuerOf(flags: AuthenticationFlags, url: string, client: string): Promise<JwtIssuer> {
  const { oidcUsernameClaim: claim, oidcUsernamePrefix, oidcGroupsClaim: groups, oidcCaFile } = flags;
  const prefix = oidcUsernamePrefix ?? (claim === 'email' ? '' : `${url}#`);
  return {
    url,
    discoveryUrl: undefined,
    authority: oidcCaFile === undefined ? undefined : await readFile(oidcCaFile, 'utf8'),
    audiences: [client],
    algorithms: split(flags.oidcSigningAlgs),
    claimRules: flags.oidcRequiredClaim.map((one) => {
      const [name = '', ...value] = one.split('=');
      return { claim: name, requiredValue: value.join('=') };
    }),
    username: { claim, prefix: prefix === '-' ? '' : prefix },
    groups: groups === undefined ? undefined : { claim: groups, prefix: flags.oidcGroupsPrefix },
    uid: undefined,
    extra: [],
    userRules: [],
  };
}
