import type { RegistryAccess } from '../registry/registry-access.ts';
import type { Authenticator } from './authenticator.ts';
import { bearerAuthenticator, type TokenAuthenticator, unionTokenAuthenticator } from './bearer-authenticator.ts';
import { bootstrapTokenAuthenticator } from './bootstrap-token-authenticator.ts';
import { expiredBoardAuthenticator } from './expired-boards.ts';
import { mappedTokens } from './identity-map.ts';
import type { OutsideUsers } from './outside-tokens.ts';
import { withoutRemovedBoards } from './removed-boards.ts';
import { requestHeaderAuthenticator } from './request-header-authenticator.ts';
import { serviceAccountAuthenticator } from './service-account-authenticator.ts';
import type { TokenSigner } from './token-signer.ts';
import { unionAuthenticator } from './union-authenticator.ts';
import { type TokenWebhook, webhookAuthenticator } from './webhook-authenticator.ts';
import { x509Authenticator } from './x509-authenticator.ts';

interface AuthenticatorOptions {
  readonly registry: RegistryAccess;
  readonly signer: TokenSigner;
  /** Audiences of this API server; kube-apiserver's default is the issuer alone. */
  readonly audiences: readonly string[];
  /** The front proxy's authority, where there is one. */
  readonly requestHeader?: { readonly caPem: string; readonly allowedNames: readonly string[] };
  /** The authority of boards whose expired certificates may ask for new ones; absent: none may. */
  readonly expiredBoardsCaPem?: string | undefined;
  /** Those whose tokens others than the cluster have made. */
  readonly outside?: OutsideUsers;
  /** Asked last. */
  readonly tokenWebhook?: TokenWebhook;
  readonly nowMs: () => number;
}

/** All ways of telling who asks, in upstream's order, and the tokens alone for TokenReview. */
export function createAuthenticator(options: AuthenticatorOptions): {
  readonly authenticator: Authenticator;
  readonly tokens: TokenAuthenticator;
} {
  const { registry, signer, audiences, requestHeader, tokenWebhook, outside, nowMs } = options;
  const tokens = unionTokenAuthenticator([
    serviceAccountAuthenticator({ signer, registry, nowMs }),
    bootstrapTokenAuthenticator(registry, nowMs),
    ...[
      ...(outside?.tokens ?? []),
      ...(tokenWebhook === undefined ? [] : [webhookAuthenticator(tokenWebhook, audiences)]),
    ].map((one) => mappedTokens(one, registry)),
  ]);
  const proxies = requestHeader === undefined ? [] : [requestHeaderAuthenticator({ ...requestHeader, nowMs })];
  const { expiredBoardsCaPem: caPem } = options;
  const expired = caPem === undefined ? [] : [expiredBoardAuthenticator(caPem, registry, nowMs)];
  const authenticator = unionAuthenticator(
    [
      ...proxies,
      withoutRemovedBoards(x509Authenticator(), registry),
      bearerAuthenticator(tokens, audiences),
      ...expired,
    ],
    outside?.isOpen,
  );
  return { authenticator, tokens };
}
