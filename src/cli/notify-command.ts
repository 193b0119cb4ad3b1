import type { Command } from 'commander';
import { ignoring } from '../api/status.ts';
import { secrets } from '../client/resources.ts';
import { NOTIFY_SECRET, postNotice, webhookSecret } from '../shelf/status/webhook.ts';
import { print } from './print.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds `bramble notify`. */
export function registerNotifyCommand(program: Command): void {
  withClusterFlags(program.command('notify [url]'))
    .description('have the cluster post to ntfy or another webhook when a problem comes or goes')
    .option('--json', 'post JSON, not plain text')
    .option('--off', 'post no more')
    .action(async (url: string | undefined, flags: ClusterFlags & { json?: true; off?: true }) => {
      if ((url === undefined) === (flags.off === undefined)) throw new Error('give a URL, or --off');
      const webhook = url === undefined ? undefined : { url, isJson: flags.json === true };
      await withCluster(flags, 'notify', async (client) => {
        if (webhook !== undefined)
          await postNotice(webhook, { text: 'Problems of your cluster will be told here.', came: [], went: [] });
        await client.delete(secrets, NOTIFY_SECRET).catch(ignoring('NotFound'));
        if (webhook !== undefined) await client.create(secrets, webhookSecret(webhook));
      });
      print(
        webhook === undefined
          ? 'No more messages are sent.'
          : 'A first message was sent from here. The cluster sends the next.',
      );
    });
}
