import { readFile } from 'node:fs/promises';
import type { Command } from 'commander';
import { type KeyRing, ringCipher, ringSecrets, withNewKey } from '../apiserver/encryption/key-ring.ts';
import type { Provider } from '../apiserver/encryption/provider.ts';
import { readRing, RingCodec } from '../apiserver/encryption/ring-codec.ts';
import { finishRewriting, writeRing } from '../apiserver/encryption/run-encryption.ts';
import { ringKeyFile } from '../bootstrap/authorities.ts';
import { boardFiles } from '../bootstrap/board-files.ts';
import { storeClientTls } from '../bootstrap/join.ts';
import { EtcdClient } from '../store/client/etcd-client.ts';

const LOCAL_STORE = 'https://127.0.0.1:2379';
const NOT_YET = 'Secrets are not encrypted yet: that begins once every control board has a release that can read them';

/** Adds what an administrator does with the keys of encryption at rest, on a control board. It needs the store alone. */
export function registerEncryptionCommands(program: Command): void {
  const command = program.command('encryption').description('how Secrets lie in the store (on a control board)');
  command
    .command('status')
    .description('say whether they are encrypted, and with which key')
    .action(async () => withRing(async ({ ring }) => print(ring === undefined ? NOT_YET : describe(ring))));
  command
    .command('rotate')
    .description('make a new key and encrypt all Secrets with it; also turns encryption on again')
    .action(async () => withRing(async (open) => change(open, withNewKey(open.ring, open.cipher))));
  command
    .command('off')
    .description('write all Secrets as they are: needed before a return to release 0.1.0')
    .action(async () =>
      withRing(async (open) => change(open, { rewritten: null, keys: [], ...open.ring, writeWith: null })),
    );
  command
    .command('export')
    .description('print an EncryptionConfiguration with the keys, for a kube-apiserver in the place of ours')
    .action(async () =>
      withRing(async ({ ring, cipher }) => {
        if (ring === undefined) throw new Error(NOT_YET);
        print(JSON.stringify(configurationOf(ring, cipher), null, 2));
      }),
    );
}

interface OpenRing {
  readonly client: EtcdClient;
  readonly cipher: Provider;
  readonly ring: KeyRing | undefined;
  readonly revision: number;
}

async function withRing(run: (open: OpenRing) => Promise<void>): Promise<void> {
  const files = boardFiles();
  const cipher = ringCipher(await readFile(ringKeyFile(files), 'utf8'));
  const client = new EtcdClient({ endpoints: [LOCAL_STORE], tls: () => storeClientTls(files) });
  try {
    await run({ client, cipher, ...(await readRing(client, new AbortController().signal)) });
  } finally {
    client.close();
  }
}

/** Puts another ring into force and brings all Secrets to it. */
async function change({ client, cipher, revision }: OpenRing, ring: KeyRing): Promise<void> {
  const { signal } = new AbortController();
  if (!(await writeRing(client, ring, revision, signal))) throw new Error('somebody else has just changed the keys');
  const written = await finishRewriting(client, new RingCodec(client, cipher), signal);
  print(`${describe(ring)} ${written} were written anew.`);
}

function describe({ writeWith }: KeyRing): string {
  return writeWith === null ? 'Secrets are not encrypted.' : `Secrets are encrypted with key ${writeWith}.`;
}

/** The newest key is the first, so a kube-apiserver writes with it; `identity` reads what is not encrypted. */
function configurationOf(ring: KeyRing, cipher: Provider): object {
  const keys = ringSecrets(ring, cipher).map(([name, key]) => ({ name, secret: key.toString('base64') }));
  return {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }, { identity: {} }] }],
  };
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
