import { join } from 'node:path';
import { type BoardFiles, keyPair } from '../../bootstrap/board-files.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { CopyTargetOptions } from '../../provisioner/copy-target.ts';

/** What it takes to reach copies from a control board. @param nodeName the board whose disk must not hold them; empty: any may */
export function asControlBoard(client: ApiClient, files: BoardFiles, nodeName: string): CopyTargetOptions {
  const { cert: certFile, key: keyFile } = keyPair(files, 'admin');
  const identity = { certFile, keyFile, caFile: join(files.pki, 'ca.crt') };
  return { client, nodeName, identity, runDir: '/run/bramble' };
}
