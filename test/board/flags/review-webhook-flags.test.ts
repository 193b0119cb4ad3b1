import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { parseServerFlags } from '../../../src/board/flags/api-server-flags.ts';

const KUBECONFIG = `
clusters: [{name: hook, cluster: {server: 'https://hook.example.com/authorize'}}]
users: [{name: me, user: {token: secret}}]
contexts: [{name: c, context: {cluster: hook, user: me}}]
current-context: c
`;

void t.test('flags name the webhooks that are asked who comes in, as kube-apiserver’s do', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-flags-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const file = join(folder, 'hook.kubeconfig');
  await writeFile(file, KUBECONFIG);
  const { authorization, tokenWebhook } = parseServerFlags([
    '--authorization-mode=RBAC,Webhook',
    `--authorization-webhook-config-file=${file}`,
    `--authentication-token-webhook-config-file=${file}`,
    '--authentication-token-webhook-version=v1',
  ]);
  t.match(authorization, { modes: ['RBAC', 'Webhook'], webhook: { allowedTtlMs: 300_000, otherTtlMs: 30_000 } });
  t.match(tokenWebhook, { version: 'v1', ttlMs: 120_000 });
  t.same(await tokenWebhook?.read(), { url: 'https://hook.example.com/authorize', identity: { token: 'secret' } });
  t.same(parseServerFlags([]).authorization, { modes: ['Node', 'RBAC'] });
  t.match(parseServerFlags(['--authorization-config=/a.yaml']).authorization, { configuration: { file: '/a.yaml' } });
  t.match(parseServerFlags(['--authorization-mode=RBAC,ABAC', '--authorization-policy-file=/p']).authorization, {
    modes: ['RBAC', 'ABAC'],
    policyFile: '/p',
  });
  const { audit } = parseServerFlags([
    '--audit-policy-file=/p',
    '--audit-log-path=',
    `--audit-webhook-config-file=${file}`,
  ]);
  t.match(audit, { policyFile: '/p', webhook: { batchMaxSize: 400, initialBackoffMs: 10_000 } });
  t.equal(audit?.log, undefined);
  t.match(await audit?.webhook?.read(), { url: 'https://hook.example.com/authorize' });
  for (const wrong of [
    ['--authorization-mode=ABAC'],
    ['--authorization-config=/a.yaml', '--authorization-mode=RBAC'],
    ['--audit-policy-file=/p', '--audit-webhook-config-file=/k', '--audit-webhook-batch-max-size=0'],
    ['--authorization-mode=Webhook'],
    ['--authorization-mode=Node,Moon'],
    [`--authentication-token-webhook-config-file=${file}`, '--authentication-token-webhook-version=v2'],
    ['--authentication-token-webhook-cache-ttl=soon'],
  ])
    t.throws(() => parseServerFlags(wrong), wrong.join(' '));
});
