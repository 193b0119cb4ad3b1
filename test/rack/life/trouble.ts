/** Commands that must be refused, and the messages that a lost board sends. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { until } from '../harness.ts';
import {
  ALL,
  bramble,
  folder,
  homeOfData,
  rack,
  RELEASE,
  say,
  type Scenes,
  tryBramble,
  untilHealthy,
  untilMembers,
  WAIT,
} from './stage.ts';

/** Two looks of the notifier, and one that came too early. */
const NOTICE_WAIT = { ...WAIT, timeoutMs: 420_000 };

export const TROUBLE: Scenes = {
  async refusals() {
    const [other, short, recovery] = [join(folder, 'other'), join(folder, 'short'), join(folder, 'recovery')];
    await writeFile(other, 'neither a release nor the password\n');
    await writeFile(short, (await readFile(RELEASE)).subarray(0, 20_000_000));
    await bramble('backup', 'save', recovery);
    const before = await installed();
    await refuses(/is no release/, 'upgrade', other);
    await refuses(/cut short/, 'upgrade', short);
    await refuses(/password/, 'backup', 'check', recovery, '--password-file', other);
    await rack.pull('c2', 'c3');
    const commands = [
      ['upgrade', RELEASE],
      ['upgrade', '--system'],
      ['board', 'remove', 'w1', '--yes'],
      ['board', 'promote', 'w1', 'w2', '--yes'],
      ['keys', 'rotate', '--yes'],
    ];
    try {
      await Promise.all(commands.map(async (argv) => refuses(/majority/, ...argv)));
    } finally {
      await rack.plug('c2', 'c3');
    }
    await untilMembers();
    await untilHealthy(ALL);
    assert.deepEqual(await installed(), before);
  },
  async notify() {
    const messages: string[] = [];
    await using server = createServer((request, response) => {
      void text(request).then((message) => {
        messages.push(message);
        say(`the webhook hears: ${message}`);
        return response.end();
      });
    });
    await once(server.listen(0, rack.layout.hostAddress), 'listening');
    await bramble('notify', `http://${rack.layout.hostAddress}:${(server.address() as AddressInfo).port}/`);
    const board = (await homeOfData()) === 'w1' ? 'w2' : 'w1';
    const told = (): number => messages.filter((message) => message.includes(board)).length;
    await rack.pull(board);
    await until(`the loss of ${board} is told`, async () => told() > 0, NOTICE_WAIT);
    await rack.plug(board);
    await until(`the return of ${board} is told`, async () => told() > 1, NOTICE_WAIT);
    await bramble('notify', '--off');
    assert.equal(told(), 2);
  },
};

/** The command must fail with one line that names the cause. */
async function refuses(cause: RegExp, ...argv: string[]): Promise<void> {
  const startMs = performance.now();
  const { code, stdout, stderr } = await tryBramble(...argv);
  say(`$ bramble ${argv.join(' ')} (${Math.round((performance.now() - startMs) / 1000)} s)\n${stdout}${stderr}`);
  assert.equal(code, 1);
  assert.match(stderr, /^bramble: .*\n$/);
  assert.match(stderr, cause);
}

/** Each board's releases and settings, and the Nodes' specs. */
async function installed(): Promise<string[]> {
  const look = ['sh', '-c', 'readlink /opt/bramble; ls /opt; md5sum /etc/bramble/config.yaml'];
  const specs = rack.kubectl(['get', 'nodes', '-o', 'jsonpath={.items[*].spec.unschedulable}{.items[*].metadata.uid}']);
  return Promise.all([specs, ...ALL.map(async (board) => rack.exec(board, look))]);
}
