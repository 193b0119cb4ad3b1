import { resolve } from 'node:path';
import type { ShelfBoard, ShelfFile } from './shelf-file.ts';

/**
 * The Ansible inventory of the shelf, as JSON, which is YAML.
 * @param folder that of bramble.yaml, for what it names @param more variables of all boards
 */
export function shelfInventory(shelf: ShelfFile, folder: string, more: Readonly<Record<string, unknown>> = {}): string {
  const { api, loadBalancer, user = 'pi', release, clusterName, clusterCidr, serviceCidr } = shelf;
  const vars = {
    ansible_user: user,
    // A new card has a new key; one that changes under the same name is still refused.
    ansible_ssh_common_args: '-o StrictHostKeyChecking=accept-new',
    bramble_api_address: api,
    bramble_load_balancer_addresses: loadBalancer,
    bramble_release: release === undefined ? undefined : resolve(folder, release),
    bramble_cluster_name: clusterName,
    bramble_cluster_cidr: clusterCidr,
    bramble_service_cidr: serviceCidr,
    ...more,
  };
  const hosts = (role: ShelfBoard['role']): object =>
    Object.fromEntries(
      Object.entries(shelf.boards)
        .filter(([, board]) => board.role === role)
        .map(([name, board]) => [name, hostVars(name, board)]),
    );
  // What is undefined is left out: the playbook has its own defaults.
  const inventory = { all: { vars }, control: { hosts: hosts('control') }, workers: { hosts: hosts('worker') } };
  return `${JSON.stringify(inventory, null, 2)}\n`;
}

function hostVars(name: string, { address, labels, taints, interface: interfaceName }: ShelfBoard): object {
  return {
    ansible_host: address ?? `${name}.local`,
    bramble_interface: interfaceName,
    bramble_labels: labels,
    bramble_taints: taints,
  };
}
