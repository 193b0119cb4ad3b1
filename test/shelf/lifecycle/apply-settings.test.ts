import t from 'tap';
import { NETWORK_SETTINGS } from '../../../src/api/load-balancer.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { configMaps, nodes } from '../../../src/client/resources.ts';
import type { ShelfFile } from '../../../src/settings/shelf-file.ts';
import { applySettings, planSettings } from '../../../src/shelf/lifecycle/apply-settings.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { ModelShelf } from './model-shelf.ts';

const BOARDS = { c1: { role: 'control' }, w1: { role: 'worker' } } as const;
const CONTROL = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' } as const;
const BY_HAND = { key: 'by-hand', effect: 'NoSchedule' } as const;

async function cluster(): Promise<{ client: ApiClient; shelf: ModelShelf }> {
  const client = createFakeApiClient();
  const data = { acmeEmail: 'ann@example.org', acmeDirectory: '', 'loadBalancerAddresses.guests': '10.0.0.9' };
  await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: NETWORK_SETTINGS, data });
  for (const name of Object.keys(BOARDS))
    await client.create(nodes, {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name },
      spec: { taints: [CONTROL, BY_HAND] },
    });
  return { client, shelf: new ModelShelf(Object.keys(BOARDS)) };
}
const dataOf = async (client: ApiClient): Promise<unknown> =>
  (await client.get(configMaps, NETWORK_SETTINGS.namespace, NETWORK_SETTINGS.name)).data;

void t.test('the plan names each difference, and applying it leaves none', async (t) => {
  const { client, shelf } = await cluster();
  const acmeDnsHook = 'https://ann:hunter22@nas.home';
  const file: ShelfFile = { acmeDnsHook, boards: { ...BOARDS, c1: { role: 'control', taints: [] }, w2: BOARDS.w1 } };
  const plan = await planSettings(client, shelf.boards, file);
  t.same(plan.differences, [
    { board: undefined, setting: 'acmeEmail', from: 'ann@example.org', to: '' },
    { board: undefined, setting: 'acmeDnsHook', from: '', to: '(hidden)' },
    { board: 'c1', setting: 'taints', from: '', to: '[]' },
  ]);
  t.same([plan.unknown, shelf.orders], [['w2 has not joined yet'], []]);
  await applySettings(client, plan, shelf.options);
  t.same(shelf.orders, ['begin c1']);
  t.match(shelf.board('c1').runs.config, /^watchdogSeconds: 60$/m, 'what the playbook worked out stays');
  t.same((await client.get(nodes, '', 'c1')).spec?.taints, [BY_HAND]);
  t.same(await dataOf(client), { acmeDirectory: '', acmeDnsHook, 'loadBalancerAddresses.guests': '10.0.0.9' });
  t.same((await planSettings(client, shelf.boards, file)).differences, []);
});

void t.test('a setting that cuts a board off changes nothing in the end', async (t) => {
  const { client, shelf } = await cluster();
  const [data, configs] = [await dataOf(client), shelf.boards.map(({ runs }) => runs.config)];
  shelf.board('w1').fault = 'never starts';
  const plan = await planSettings(client, shelf.boards, { interface: 'eth9', taints: [], boards: BOARDS });
  await t.rejects(applySettings(client, plan, shelf.options), /w1 went back[^]*c1 went back too/);
  t.same([await dataOf(client), shelf.boards.map(({ runs }) => runs.config)], [data, configs]);
  t.same((await client.get(nodes, '', 'c1')).spec?.taints, [BY_HAND, CONTROL]);
});

void t.test("ranges, roles and another cluster's file are refused", async (t) => {
  const { client, shelf } = await cluster();
  for (const [file, why] of [
    [{ serviceCidr: '10.43.0.0/16', boards: BOARDS }, /serviceCidr cannot change/],
    [{ boards: { c1: BOARDS.w1, w1: BOARDS.c1 } }, /c1 needs a new card/],
    [{ boards: { other: BOARDS.c1 } }, /none of its boards is in this cluster/],
  ] as const)
    await t.rejects(applySettings(client, await planSettings(client, shelf.boards, file), shelf.options), why);
  t.same(shelf.orders, []);
});

void t.test("settings of the system go to the boards where the playbook's record differs", async (t) => {
  const { client, shelf } = await cluster();
  const boards = { ...BOARDS, w1: { ...BOARDS.w1, swapOff: false } };
  const file: ShelfFile = { acmeEmail: 'ann@example.org', watchdogSeconds: 30, boards };
  const plan = await planSettings(client, shelf.boards, file);
  t.same(plan.differences, [{ board: 'w1', setting: 'swapOff', from: 'true', to: 'false' }]);
  await applySettings(client, plan, shelf.options);
  t.same([shelf.orders, (await planSettings(client, shelf.boards, file)).differences], [['settings w1'], []]);
});
