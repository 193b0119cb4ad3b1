import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http2';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { GrpcChannel } from '../../../src/wire/grpc/grpc-channel.ts';
import { isGrpcCode } from '../../../src/wire/grpc/grpc-error.ts';
import type { GrpcError } from '../../../src/wire/grpc/grpc-error.ts';
import { GrpcServer } from '../../../src/wire/grpc/grpc-server.ts';
import { grpcMethod } from '../../../src/wire/grpc/grpc-method.ts';
import { serveUnary } from '../../../src/wire/grpc/grpc-service.ts';
import { serveSharedCalls } from '../../../src/wire/grpc/shared-calls.ts';
import { aborted, chat, count, echo, fail, hang, methods, note, quarrel, repeat } from './echo.ts';
import type { Note } from './echo.ts';

async function open(t: { teardown(run: () => Promise<void>): void }, url?: string): Promise<GrpcChannel> {
  const server = new GrpcServer({ methods, messageBytesMax: 100_000 });
  const path = url?.replace('unix://', '');
  const port = await server.listen(path === undefined ? { host: '127.0.0.1', port: 0 } : { path });
  const channel = new GrpcChannel({ url: url ?? `http://127.0.0.1:${port}` });
  t.teardown(async () => {
    channel.close();
    await server.close(0);
  });
  return channel;
}

const caught = (promise: Promise<unknown>): Promise<unknown> => promise.then(() => undefined).catch((e: unknown) => e);

void t.test('a channel makes unary calls over TCP and over a unix socket', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'grpc-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  for (const url of [undefined, `unix://${directory}/s.sock`]) {
    const channel = await open(t, url);
    t.same(await channel.unary(echo, { text: 'hä', count: 2 ** 40 }), { text: 'hä', count: 2 ** 40 });
  }
});

void t.test('an error keeps its code, text and details', async (t) => {
  const channel = await open(t);
  const error = await caught(channel.unary(fail, {}));
  t.ok(isGrpcCode(error, 'OUT_OF_RANGE'));
  t.equal((error as GrpcError).message, 'etcdserver: 100 % gone');
  t.equal((error as GrpcError).details?.toString(), 'why');
  t.ok(isGrpcCode(await caught(channel.unary({ ...echo, path: '/test.Echo/None' }, {})), 'UNIMPLEMENTED'));
});

void t.test('a message over the limit is refused with RESOURCE_EXHAUSTED, and the connection goes on', async (t) => {
  const channel = await open(t);
  t.ok(isGrpcCode(await caught(channel.unary(echo, { text: 'x'.repeat(200_000) })), 'RESOURCE_EXHAUSTED'));
  t.match(await channel.unary(echo, { count: 1 }), { count: 1 });
});

void t.test('a deadline and an AbortSignal end the call on both sides', async (t) => {
  const channel = await open(t);
  aborted.length = 0;
  t.ok(isGrpcCode(await caught(channel.unary(hang, {}, { timeoutMs: 50 })), 'DEADLINE_EXCEEDED'));
  const stop = new AbortController();
  const call = caught(channel.unary(hang, {}, { signal: stop.signal }));
  setTimeout(() => stop.abort(), 30);
  t.equal(await call, stop.signal.reason);
  while (aborted.length < 2) await new Promise((resolve) => setTimeout(resolve, 5));
  t.same(aborted, [hang.path, hang.path]);
});

void t.test('a server stream of more than the windows arrives whole, in order, by backpressure', async (t) => {
  const channel = await open(t);
  let last = 0;
  const text = 'x'.repeat(20_000);
  for await (const item of channel.serverStream(count, { text, count: 500 })) {
    if (item.count !== last + 1) t.fail(`${item.count} after ${last}`);
    last = item.count;
    if (last === 10) await new Promise((resolve) => setTimeout(resolve, 20));
  }
  t.equal(last, 500);
});

// Node turned away what came while more than 10 MB were on their way.
void t.test('a long answer keeps no other call of the connection out', async (t) => {
  const channel = await open(t);
  const long = channel.unary(repeat, { text: 'x'.repeat(1000), count: 40_000 });
  const beside = Array.from({ length: 50 }, async (_, i) => {
    await new Promise((resolve) => setTimeout(resolve, i));
    return (await channel.unary(echo, { count: i })).count;
  });
  t.same(
    await Promise.all(beside),
    beside.map((_, i) => i),
  );
  t.equal((await long).text.length, 40_000_000);
});

void t.test('the server has TCP look after silent clients: a pulled plug costs no connection for good', async (t) => {
  const server = new GrpcServer({ methods });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const socket = connect(port, '127.0.0.1');
  t.teardown(async () => {
    socket.destroy();
    await server.close(0);
  });
  await once(socket, 'connect');
  const local = `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  // proc_net_tcp: state 01 is established, timer 02 is keepalive.
  const timers = (): string[] =>
    [...readFileSync('/proc/net/tcp', 'utf8').matchAll(new RegExp(` ${local} \\S+ 01 \\S+ (\\d\\d):`, 'g'))].map(
      ([, timer = '']) => timer,
    );
  while (timers().length === 0) await new Promise((resolve) => setTimeout(resolve, 5));
  t.same(timers(), ['02']);
});

void t.test('a process that had no processor for a while keeps its connections', async (t) => {
  const server = new GrpcServer({ methods });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const channel = new GrpcChannel({ url: `http://127.0.0.1:${port}`, keepaliveMs: 1, keepaliveTimeoutMs: 40 });
  t.teardown(async () => {
    channel.close();
    await server.close(0);
  });
  const call = await channel.bidi<Note, Note>(chat);
  for (let i = 0; i < 10; i += 1) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50); // longer than an answer may take
    await new Promise((resolve) => setImmediate(resolve));
  }
  await call.send({ text: 'a', count: 1 });
  t.match(await call[Symbol.asyncIterator]().next(), { value: { count: 2 } });
});

void t.test('a bidirectional call answers while it is open and ends after end()', async (t) => {
  const channel = await open(t);
  const call = await channel.bidi<Note, Note>(chat);
  const answers = call[Symbol.asyncIterator]();
  for (let i = 0; i < 3; i += 1) {
    await call.send({ text: 'a', count: i });
    t.equal((await answers.next()).value?.count, i + 1);
  }
  call.end();
  t.equal((await answers.next()).done, true);
});

void t.test('a call that fails in the midst of both streams keeps its status', async (t) => {
  const channel = await open(t);
  for (let i = 0; i < 50; i += 1) {
    const call = await channel.bidi<Note, Note>(quarrel);
    const answers = call[Symbol.asyncIterator]();
    t.match(await answers.next(), { value: { text: 'hello' } });
    await call.send({ text: 'no' });
    const error = await caught(answers.next());
    t.ok(isGrpcCode(error, 'ABORTED') && error.message === 'no', String(error));
  }
});

void t.test(
  'a channel connects again after its server came back; before, it says Unavailable and unsent',
  async (t) => {
    const first = new GrpcServer({ methods });
    const port = await first.listen({ host: '127.0.0.1', port: 0 });
    const channel = new GrpcChannel({ url: `http://127.0.0.1:${port}` });
    t.match(await channel.unary(echo, { count: 1 }), { count: 1 });
    const hung = caught(channel.unary(hang, {}));
    await first.close(0);
    t.ok(isGrpcCode(await hung, 'UNAVAILABLE'), 'a running call is told');
    const error = await caught(channel.unary(echo, {}));
    t.ok(isGrpcCode(error, 'UNAVAILABLE') && error.isUnsent);
    const second = new GrpcServer({ methods });
    await second.listen({ host: '127.0.0.1', port });
    t.match(await channel.unary(echo, { count: 2 }), { count: 2 });
    channel.close();
    await second.close(0);
  },
);

// Many writes of the largest objects wait for a slow card: Node would refuse further requests of the connection at 10 MB.
void t.test('large messages that wait keep no small one of the connection out', async (t) => {
  const server = createServer({ settings: { initialWindowSize: 0 } });
  server.on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    if (headers[':path'] !== '/small') return; // it does not get to the others
    stream.respond({ ':status': 200, 'content-type': 'application/grpc', 'grpc-status': '0' }, { endStream: true });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const channel = new GrpcChannel({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  const stop = new AbortController();
  const text = 'x'.repeat(1_400_000);
  const large = Array.from({ length: 30 }, async () => channel.unary(echo, { text }, { signal: stop.signal }));
  const all = Promise.allSettled(large);
  const small = await channel
    .unary(grpcMethod('/small', note, note), {}, { timeoutMs: 5000 })
    .catch((error: unknown) => error);
  t.notOk(isGrpcCode(small, 'RESOURCE_EXHAUSTED'), String(small));
  stop.abort();
  await all;
  channel.close();
  server.close();
});

/** A channel whose small calls share a stream by now. `path` tells on which stream a call has come. */
async function openShared(t: { teardown(run: () => Promise<void>): void }) {
  const path = grpcMethod('/test.Echo/Path', note, note);
  const all = [...methods, serveUnary(path, (_request, call) => ({ text: call.path }))];
  const server = new GrpcServer({ methods: [...all, serveSharedCalls(all)], messageBytesMax: 150_000 });
  const channel = new GrpcChannel({ url: `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}` });
  t.teardown(async () => {
    channel.close();
    await server.close(0);
  });
  const isShared = async (): Promise<boolean> => (await channel.small(path, {})).text !== path.path;
  while (!(await isShared()));
  return { server, channel, isShared };
}

void t.test('small calls share a stream, and each keeps its answer, its error and its deadline', async (t) => {
  const { channel, isShared } = await openShared(t);
  const late = caught(channel.small(hang, {}, { timeoutMs: 50 }));
  const counts = Array.from({ length: 3000 }, (_, i) => i);
  const answers = await Promise.all(counts.map(async (i) => channel.small(echo, { count: i })));
  t.ok(answers.every((answer, i) => answer.count === i));
  t.ok(isGrpcCode(await late, 'DEADLINE_EXCEEDED'));
  t.match(await caught(channel.small(fail, {})), { code: 'OUT_OF_RANGE', message: 'etcdserver: 100 % gone' });
  t.ok(isGrpcCode(await caught(channel.small(chat, {})), 'UNIMPLEMENTED'));
  t.ok(isGrpcCode(await caught(channel.small(echo, { text: 'x'.repeat(200_000) })), 'RESOURCE_EXHAUSTED'));
  t.ok(await isShared());
});

void t.test('a shared call that was under way when the server stopped is not called unsent', async (t) => {
  const { server, channel, isShared } = await openShared(t);
  const underWay = caught(channel.small(hang, {}));
  await isShared();
  await server.close(20);
  t.match(await underWay, { code: 'UNAVAILABLE', isUnsent: false });
});

void t.test('an idle shared stream does not hold up a server that stops', async (t) => {
  const { server } = await openShared(t);
  await t.resolves(server.close(3_600_000));
});

void t.test('small calls work with a server that shares no stream', async (t) => {
  const channel = await open(t);
  for (let i = 1; i <= 5; i += 1) t.equal((await channel.small(echo, { count: i })).count, i);
});
