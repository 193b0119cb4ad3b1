import type { Command } from 'commander';
import { readAccessLog } from '../shelf/access-log.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds `bramble access-log`. */
export function registerAccessLogCommand(program: Command): void {
  withClusterFlags(program.command('access-log'))
    .description('show the latest requests to Ingresses and Gateways, which the control boards keep in memory')
    .action(async (flags: ClusterFlags) => {
      const { lines, failures } = await withCluster(flags, 'access-log', readAccessLog);
      process.stdout.write(lines.map((line) => `${line}\n`).join(''));
      if (failures.length > 0) throw new Error(`some boards' requests are missing: ${failures.join('; ')}`);
    });
}
