import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeObject } from '../src/api/objects.ts';
import { parseYamlDocuments } from '../src/api/yaml.ts';
import { configFromFiles } from '../src/client/credentials.ts';
import { createHttpApiClient, type HttpApiClient } from '../src/client/http-api-client.ts';
import { deployments, nodes, services } from '../src/client/resources.ts';
import { systemClock } from '../src/process/clock.ts';
import { exec } from '../src/host/exec.ts';
import { silentLog as log } from '../src/process/log.ts';
import { debianBin } from '../test/debian-programs.ts';
import { APPS, manifestOf } from '../test/homelab/apps.ts';
import { actNode, actPods, webApp } from './acted-nodes.ts';

/** The load of memory.ts, as it is run on a board. */
const PKI = '/var/lib/bramble/pki';

type Manifest = KubeObject & { readonly spec?: { readonly names?: object } };

function openClient(): HttpApiClient {
  const file = (name: string): string => join(PKI, name);
  const config = configFromFiles({
    servers: ['https://127.0.0.1:6443'],
    caFile: file('ca.crt'),
    certFile: file('admin.crt'),
    keyFile: file('admin.key'),
  });
  return createHttpApiClient({ config, userAgent: 'bramble-bench', log });
}

/** Settles when the board's own node is Ready: everything has been loaded and used once. */
export async function untilReady(name: string, signal: AbortSignal): Promise<void> {
  const client = openClient();
  for (;;) {
    const node = await client.get(nodes, '', name, { signal }).catch(() => undefined);
    const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready');
    if (ready?.status === 'True') break;
    await systemClock.sleepMs(500, signal);
  }
  client.close();
}

/** Acts for as many nodes, and has as many Deployments of ten pods run on them, until aborted. Gives the count of pods that run. */
export async function startLoad(
  nodeCount: number,
  deploymentCount: number,
  signal: AbortSignal,
): Promise<() => number> {
  const client = openClient();
  const [pattern] = (await client.list(nodes, { signal })).items;
  if (pattern === undefined) throw new Error('there is no node to go by');
  for (let i = 1; i <= nodeCount; i += 1) await actNode(openClient(), `node-${i}`, pattern, signal);
  for (let i = 0; i < deploymentCount; i += 1) {
    const { service, deployment } = webApp('default', `web-${i}`, 10);
    await client.create(services, service, { signal });
    await client.create(deployments, deployment, { signal });
  }
  return actPods(client, signal);
}

/**
 * Applies all that the apps of test/homelab bring, with the custom kinds of their real programs. Webhooks come last, since no pod
 * answers for them here. Gives how many objects that were.
 */
export async function installApps(kindsFolder: string, signal: AbortSignal): Promise<number> {
  const kinds = globSync(join(kindsFolder, '*.yaml')).map((file) => readFileSync(file, 'utf8'));
  const objects = [...kinds, ...APPS.map(manifestOf)].flatMap((text) => parseYamlDocuments(text) as Manifest[]);
  const turnOf = ({ kind = '', spec }: Manifest): number => {
    // A definition without names only adds its webhook to one that is there.
    if (kind === 'CustomResourceDefinition') return spec?.names === undefined ? 2 : 0;
    return /WebhookConfiguration|APIService/.test(kind) ? 2 : 1;
  };
  const keys = [
    `--certificate-authority=${PKI}/ca.crt`,
    `--client-certificate=${PKI}/admin.crt`,
    `--client-key=${PKI}/admin.key`,
  ];
  const kubectl = [
    join(debianBin('trixie'), 'kubectl'),
    '--kubeconfig=/dev/null',
    '--server=https://127.0.0.1:6443',
    '--cache-dir=/run/bramble/kubectl',
    ...keys,
  ];
  for (const turn of [0, 1, 2]) {
    const input = JSON.stringify({
      apiVersion: 'v1',
      kind: 'List',
      items: objects.filter((one) => turnOf(one) === turn),
    });
    await exec(
      [
        ...kubectl,
        'apply',
        '--server-side',
        `--field-manager=turn${turn}`,
        '--force-conflicts',
        '--validate=false',
        '-f',
        '-',
      ],
      {
        input,
        signal,
        timeoutMs: 600_000,
      },
    );
    await systemClock.sleepMs(2000, signal);
  }
  return objects.length;
}
