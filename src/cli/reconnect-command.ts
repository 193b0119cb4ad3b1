import type { Command } from 'commander';
import { followCluster, renewIfDue } from './keep-kubeconfig.ts';
import { print } from './print.ts';
import { type ClusterFlags, findCluster, withClusterFlags, withConfig } from './with-client.ts';

/** Adds `bramble reconnect`. */
export function registerReconnectCommand(program: Command): void {
  withClusterFlags(program.command('reconnect'))
    .description('find the cluster in the network, and mend the address and the certificate in the kubeconfig')
    .action(async (flags: ClusterFlags) => {
      const config = await followCluster(await findCluster(flags));
      await renewIfDue(config);
      await withConfig(config, 'reconnect', async (client) => client.request('GET', '/api'));
      print(`The cluster answers at ${config.servers[0]}.`);
    });
}
