import { EventEmitter } from 'node:events';
import { mock } from 'node:test';
import { PassThrough } from 'node:stream';
import t from 'tap';
import { dataFrame } from '../../../src/wire/spdy/spdy-frame.ts';
import type { AcceptedWebSocket } from '../../../src/wire/accept-websocket.ts';
import { chooseProtocol } from '../../../src/kubelet/server/channel-protocol.ts';
import type { Dialled } from '../../../src/kubelet/server/dial-stream.ts';
import { bridgeRemoteCommand } from '../../../src/kubelet/server/remote-command.ts';

/** A client that has read nothing yet: it neither takes what was sent nor answers a goodbye. */
class SlowClient extends EventEmitter {
  readonly OPEN = 1;
  readonly CLOSED = 3;
  readyState = 1;
  bufferedAmount = 0;
  readonly heard: string[] = [];
  send(data: Buffer): void {
    this.bufferedAmount += data.length;
    this.heard.push(data.toString('latin1'));
  }
  close(code: number): void {
    this.readyState = 2;
    this.heard.push(`close ${code}`);
  }
  terminate(): void {
    this.heard.push('terminate');
  }
  resume(): void {
    this.heard.push('resume');
  }
}

void t.test('a slow reader gets the end of the output and how the command ended, however long it takes', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => mock.timers.reset());
  const client = new SlowClient();
  const socket = new PassThrough();
  const head = Buffer.concat([
    dataFrame(3, Buffer.from('the last words'), true),
    dataFrame(1, Buffer.from('{"status":"Success"}'), true),
  ]);
  const dialled = { socket, head: Buffer.alloc(0) } as unknown as Dialled;
  const protocol = chooseProtocol(['v5.channel.k8s.io']);
  if (protocol === undefined) throw new Error('no protocol');
  const streams = { stdin: false, stdout: true, stderr: false, tty: false };
  const done = bridgeRemoteCommand(client as unknown as AcceptedWebSocket, dialled, { protocol, streams });
  socket.emit('data', head);
  mock.timers.tick(60_000);
  t.same(client.heard, ['\x01', '\x01the last words', '\x03{"status":"Success"}', 'resume', 'close 1000']);
  client.emit('close');
  await done;
});
