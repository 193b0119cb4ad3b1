import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { generatedFiles } from '../../scripts/reference/generated-files.ts';
import { parseYaml } from '../../src/api/yaml.ts';
import { checkBoardConfig, loadBoardConfig } from '../../src/bootstrap/board-config.ts';
import { clusterData, clusterSetting } from '../../src/settings/cluster-settings.ts';
import { variableOf } from '../../src/settings/setting.ts';
import { settingRows } from '../../src/settings/settings-table.ts';
import { loadShelfFile } from '../../src/settings/shelf-file.ts';
import { readVariables, shelfInventory } from '../../src/settings/shelf-inventory.ts';

const CHECKOUT = join(import.meta.dirname, '../..');
const RELEASED = join(CHECKOUT, 'test/testdata/released');
const yamlOf = (path: string): Record<string, unknown> =>
  parseYaml(readFileSync(path, 'utf8')) as Record<string, unknown>;

void t.test('the generated files are current', (t) => {
  for (const [path, text] of Object.entries(generatedFiles()))
    t.ok(readFileSync(join(CHECKOUT, path), 'utf8') === text, `${path}: npm run reference writes it`);
  t.end();
});

void t.test('bramble.yaml reaches each variable of the roles, and has the same default', (t) => {
  const rows = new Map(settingRows().map(([name, row]) => [variableOf(name, row), row]));
  for (const path of globSync(join(CHECKOUT, 'ansible/roles/*/defaults/main.yml')))
    for (const [variable, value] of Object.entries(yamlOf(path))) {
      t.ok(rows.has(variable), variable);
      if (rows.get(variable)?.default !== undefined) t.same(rows.get(variable)?.default, value, variable);
    }
  t.end();
});

void t.test('config.yaml of each release is read as before', async (t) => {
  const first = await loadBoardConfig(join(RELEASED, '0.1.0/config.yaml'));
  t.same(first.labels, { 'example.com/disk': 'nvme', floor: '2' });
  t.same([first.name, first.apiAddress, first.watchdogSeconds], ['w2', '192.168.1.50', 0]);
  const second = await loadBoardConfig(join(RELEASED, '0.2.0/config.yaml'));
  t.same([second.nodeAddress, second.interfaceName, second.watchdogSeconds], ['192.168.1.51', 'eth0', 60]);
  t.same([second.taints, second.labels], [[], { room: 'living room' }]);
});

void t.test('the variables of 0.2.0 give the files that its templates gave', (t) => {
  const variables = {
    bramble_cluster_name: 'home',
    bramble_node_address: '192.168.1.51',
    bramble_api_address: '192.168.1.50',
    bramble_interface: 'eth0',
    bramble_labels: { room: 'living room' },
    bramble_taints: [],
    bramble_eviction_hard: 'memory.available<100Mi,pid.available<5%',
    bramble_restart_seconds: '60',
    bramble_allowed_unsafe_sysctls: ['net.ipv4.ip_forward'],
    bramble_api_names: ['k8s.example.org'],
    bramble_cluster_cidr: '10.42.0.0/16',
    bramble_service_cidr: '10.43.0.0/16',
    bramble_cluster_domain: 'cluster.local',
    bramble_apiserver_flags: ['--oidc-client-id=bramble'],
    bramble_load_balancer_addresses: '192.168.1.200-192.168.1.219',
    bramble_acme_email: '',
    bramble_dns_records: { 'nas.home': ['192.168.1.5', '192.168.1.6'] },
    bramble_dns_forwarders: {},
  };
  const command = [join(CHECKOUT, 'src/main.ts'), 'configure', 'c1', 'control'];
  const printed = execFileSync(process.execPath, command, { input: JSON.stringify(variables), encoding: 'utf8' });
  const { config, network } = JSON.parse(printed) as { config: string; network: string };
  const released = { ...yamlOf(join(RELEASED, '0.2.0/config.yaml')), token: undefined };
  t.ok(checkBoardConfig(released, '').config);
  t.strictSame(checkBoardConfig(parseYaml(config), ''), checkBoardConfig(released, ''));
  const set = Object.entries(yamlOf(join(RELEASED, '0.2.0/network.yaml'))).filter(([, text]) => text !== '');
  t.strictSame(parseYaml(network), Object.fromEntries(set));
  t.end();
});

void t.test('bramble.yaml and the inventories of the releases say the same', async (t) => {
  const shelf = await loadShelfFile(join(RELEASED, '0.2.0/bramble.yaml'));
  const variablesOf = (inventory: unknown): Record<string, unknown> =>
    (inventory as { all: { vars: Record<string, unknown> } }).all.vars;
  const [api, loadBalancer] = ['192.168.1.50', '192.168.1.200-192.168.1.219'];
  for (const inventory of [JSON.parse(shelfInventory(shelf, '/')), yamlOf(join(RELEASED, '0.2.0/inventory.yml'))])
    t.same(readVariables(variablesOf(inventory)), { settings: { api, loadBalancer }, wrong: [] });
  t.same(readVariables(variablesOf(yamlOf(join(RELEASED, '0.1.0/inventory.yml')))), { settings: { api }, wrong: [] });
  t.same(readVariables({ bramble_api_address: '192.168.1' }).wrong, [
    'bramble_api_address: must be an IPv4 address such as 192.168.1.50: got "192.168.1"',
  ]);
});

void t.test('a taint with an empty value or a key too many is read as the releases read it', (t) => {
  const taint = { key: 'dedicated', effect: 'NoSchedule' };
  const written = [{ ...taint, operator: 'Exists', value: null }];
  t.strictSame(readVariables({ bramble_taints: written }), { settings: { taints: [taint] }, wrong: [] });
  t.strictSame(checkBoardConfig({ role: 'worker', taints: written }, 'w1').config?.taints, [taint]);
  t.equal(readVariables({ bramble_taints: [{ ...taint, key: null }] }).wrong.length, 1, 'it still needs its key');
  t.end();
});

void t.test('a part reads from the ConfigMap what was written, or the default', (t) => {
  const dnsRecords = { 'nas.home': ['192.168.1.5', '192.168.1.6'] };
  const data = clusterData({ dnsRecords, loadBalancer: '10.0.0.1', acmeEmail: '' });
  t.same(Object.keys(data), ['loadBalancerAddresses', 'dnsRecords']);
  t.same(clusterSetting(data, 'dnsRecords'), dnsRecords);
  t.equal(clusterSetting(data, 'loadBalancer'), '10.0.0.1');
  t.same(clusterSetting(undefined, 'dnsForwarders'), {});
  t.end();
});
