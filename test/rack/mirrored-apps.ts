import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { boardsWith, type MirrorRecord, recordOf } from '../../src/api/mirror-record.ts';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { type Rack, until } from './harness.ts';

/** Patience for a rack on a slow machine. */
export const PATIENT = { timeoutMs: 240_000, everyMs: 500, signal: new AbortController().signal };

/**
 * Notes, outside the boards, what an app with numbered writes has been told is safe. The app says `has N SUM` when it starts,
 * with the count and the sum of the numbers that it finds, and `ack N` after each write.
 */
export class Ledger {
  /** The highest number that was acknowledged. */
  acknowledged = 0;
  /** How often the app has started. */
  starts = 0;
  /** Broken promises, in words. */
  readonly losses: string[] = [];
  /** Numbers that the latest start found. */
  #found = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => this.#hear(socket));

  /** @returns its port */
  async listen(host: string): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(0, host, resolve));
    return (this.#server.address() as { port: number }).port;
  }

  /** Waits for further writes. @param starts first until the app has started more often than this */
  async goesOn(starts = 0): Promise<void> {
    await until('the app has started', async () => this.starts > starts, { ...PATIENT, everyMs: 50 });
    const { acknowledged } = this;
    await until('writes go on', async () => this.acknowledged > acknowledged + 1, { ...PATIENT, everyMs: 50 });
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }

  #hear(socket: Socket): void {
    this.#sockets.add(socket);
    let start = 0;
    const lines = createInterface({ input: socket }).on('error', () => undefined);
    lines.on('line', (line) => {
      const [word, ...numbers] = line.split(' ');
      const [count = 0, sum] = numbers.map(Number);
      if (word === 'has') {
        [start, this.#found] = [(this.starts += 1), count];
        if (count < this.acknowledged) this.losses.push(`${this.acknowledged} were acknowledged, and ${count} found`);
        if (sum !== (count * (count + 1)) / 2) this.losses.push(`the ${count} numbers are not 1 to ${count}`);
      } else if (word === 'ack') {
        if (start !== this.starts && count > this.#found)
          this.losses.push(`${count} was acknowledged by an old writer`);
        this.acknowledged = Math.max(this.acknowledged, count);
      }
    });
  }
}

/** A StatefulSet of one pod that runs a script, with a mirrored claim `data-<name>-0` at /data and its output sent to a ledger. */
export function mirroredApp(app: {
  readonly name: string;
  readonly image: string;
  readonly size: string;
  readonly script: string;
  readonly ledger: string;
  readonly boards: readonly string[];
  readonly storageClass?: string;
  /** The claim whose last backup its own begins with. */
  readonly copyFrom?: string;
}): string {
  const { name, image, size, script, ledger, boards, storageClass = 'mirrored', copyFrom } = app;
  const container = {
    name,
    image,
    imagePullPolicy: 'Never',
    command: ['sh', '-c', `(${script}) | nc ${ledger}`],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: boards }];
  const affinity = {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: storageClass,
    resources: { requests: { storage: size } },
  };
  const spec = {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { terminationGracePeriodSeconds: 1, affinity, containers: [container] },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data', annotations: { 'bramble/copy-from': copyFrom } }, spec: claim }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  };
  return JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec });
}

/** Appends numbers to a file, each with its fsync. */
export const NUMBERED_WRITER = `touch /data/log; i=$(wc -l </data/log)
  echo has $i $(awk '{ sum += $1 } END { printf "%.0f", sum }' /data/log)
  while i=$((i + 1)) && echo $i >>/data/log && sync /data/log; do echo ack $i; sleep 0.1; done`;

/** The volume of an app's claim, once it has two fresh copies and a writer. */
export async function untilMirrored(
  rack: Rack,
  app: string,
): Promise<{ name: string; record: MirrorRecord; writer: string; peer: string }> {
  return until(
    `the volume of ${app} is open and has two fresh copies`,
    async () => {
      const { items } = JSON.parse(await rack.kubectl(['get', 'pv', '-o', 'json'])) as { items: PersistentVolume[] };
      const volume = items.find(
        ({ spec, status }) => spec?.claimRef?.name === `data-${app}-0` && status?.phase === 'Bound',
      );
      const record = volume === undefined ? undefined : recordOf(volume);
      const writer = record?.writer?.board;
      const peer = record === undefined ? undefined : boardsWith(record, 'fresh').find((board) => board !== writer);
      return (
        record &&
        writer !== undefined &&
        peer !== undefined && { name: volume?.metadata?.name ?? '', record, writer, peer }
      );
    },
    PATIENT,
  );
}
