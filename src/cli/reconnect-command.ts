import type { Command } from 'commander';
import { answersFromAfar } from '../shelf/lifecycle/mend-kubeconfig.ts';
import { followCluster, renewIfDue } from './keep-kubeconfig.ts';
import { print } from './print.ts';
import { type ClusterFlags, findCluster, withClusterFlags, withConfig } from './with-client.ts';

/** Adds `bramble reconnect`. */
export function registerReconnectCommand(program: Command): void {
  withClusterFlags(program.command('reconnect'))
    .description('find the cluster in the network, and mend the address and the certificate in the kubeconfig')
    .action(async (flags: ClusterFlags) => {
      const found = await findCluster(flags);
      // A name, a VPN or a forwarded port that works stays as the owner has written it.
      const config = (await answersFromAfar(found)) ? found : await followCluster(found, true);
      await renewIfDue(config);
      await withConfig(config, 'reconnect', async (client) => client.request('GET', '/api'));
      print(`The cluster answers at ${config.servers[0]}.`);
    });
}
