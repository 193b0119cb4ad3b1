import type { Secret, TokenRequest } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer } from '../../client/informer.ts';
import { secrets, serviceAccounts, serviceAccountTokens } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';

const TYPE = 'kubernetes.io/service-account-token';
const ACCOUNT = 'kubernetes.io/service-account.name';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';
/** The longest that a token may be asked for. It ends with its Secret, which is what people delete. */
const SECONDS = 2 ** 32;

/** Fills Secrets that ask for a service account's token, and deletes them with it. */
export function createServiceAccountSecretController(caPem: string): CreateController {
  return (context) => {
    const informer = createInformer(context.reader, secrets, { fieldSelector: `type=${TYPE}` });
    const accounts = context.informers.of(serviceAccounts);
    const controller = queuedController({
      name: 'serviceaccount_tokens_secret',
      context,
      needs: [informer, accounts],
      connect: (queue) => {
        informer.onChange((_before, now) => {
          if (now !== undefined) queue.add(keyOf(now));
        });
        accounts.onChange((before, now) => {
          const { namespace, name } = (now ?? before)?.metadata ?? {};
          for (const secret of informer.lister.list(namespace))
            if (secret.metadata?.annotations?.[ACCOUNT] === name) queue.add(keyOf(secret));
        });
      },
      reconcile: async (key, signal) => {
        const { namespace, name } = splitKey(key);
        const secret = informer.lister.get(namespace, name);
        const accountName = secret?.metadata?.annotations?.[ACCOUNT] ?? '';
        if (secret === undefined || accountName === '') return;
        // The server is asked: a cache that lags must not cost anybody a token.
        const account = await context.client
          .get(serviceAccounts, namespace, accountName, { signal })
          .catch((error: unknown) => {
            if (isReason(error, 'NotFound')) return undefined;
            throw error;
          });
        const wantedUid = secret.metadata?.annotations?.[ACCOUNT_UID] ?? account?.metadata?.uid;
        if (account === undefined || account.metadata?.uid !== wantedUid) {
          const { uid = '' } = secret.metadata ?? {};
          await context.client
            .delete(secrets, { namespace, name }, { preconditions: { uid }, signal })
            .catch(ignoring('NotFound', 'Conflict'));
          return;
        }
        if (isFilled(secret, caPem)) return;
        const token = secret.data?.['token'] ?? encode(await issueToken(context.client, secret, accountName, signal));
        const data = { ...secret.data, token, 'ca.crt': encode(caPem), namespace: encode(namespace) };
        const annotations = { ...secret.metadata?.annotations, [ACCOUNT_UID]: wantedUid ?? '' };
        const metadata = { ...secret.metadata, annotations };
        await context.client.update(
          secrets,
          { ...secret, apiVersion: 'v1', kind: 'Secret', metadata, data },
          { signal },
        );
      },
    });
    return { run: async (signal) => runTogether([informer, controller], signal) };
  };
}

/** A token that is good for as long as the Secret is there. */
async function issueToken(client: ApiClient, secret: Secret, account: string, signal: AbortSignal): Promise<string> {
  const { namespace = '', name = '', uid = '' } = secret.metadata ?? {};
  const request: TokenRequest = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: { namespace, name: account },
    spec: {
      audiences: [],
      expirationSeconds: SECONDS,
      boundObjectRef: { apiVersion: 'v1', kind: 'Secret', name, uid },
    },
  };
  const { status } = await client.create(serviceAccountTokens, request, { subresource: 'token', signal });
  return status?.token ?? '';
}

function isFilled({ data, metadata }: Secret, caPem: string): boolean {
  return (
    (data?.['token'] ?? '') !== '' &&
    data?.['ca.crt'] === encode(caPem) &&
    data['namespace'] !== undefined &&
    metadata?.annotations?.[ACCOUNT_UID] !== undefined
  );
}

function encode(text: string): string {
  return Buffer.from(text).toString('base64');
}
