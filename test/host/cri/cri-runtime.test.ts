import t from 'tap';
import { runtimeConfigResponse } from '../../../src/host/cri/cri-messages.ts';
import { CriRuntime } from '../../../src/host/cri/cri-runtime.ts';
import type { GrpcChannel } from '../../../src/wire/grpc/grpc-channel.ts';

void t.test('CriRuntime.cgroupDriver() reads what the runtime says, of which systemd is the zero', async (t) => {
  const { signal } = new AbortController();
  const driverOf = async (answer: string, config = {}): Promise<string | undefined> => {
    const answers = [
      runtimeConfigResponse.decode(Buffer.from(answer, 'hex')),
      { info: { config: JSON.stringify(config) } },
    ];
    const channel = { unary: async () => answers.shift() };
    return new CriRuntime(channel as unknown as GrpcChannel).cgroupDriver(signal);
  };
  t.equal(await driverOf('0a020801'), 'cgroupfs');
  t.equal(await driverOf('0a00'), 'systemd');
  t.equal(await driverOf(''), undefined);
  const containerd = { defaultRuntimeName: 'runc', runtimes: { runc: { options: { SystemdCgroup: true } } } };
  t.equal(await driverOf('', { containerd }), 'systemd', 'containerd 1.7 says it in its configuration alone');
});

void t.test('CriRuntime lets a start finish that its caller has given up', async (t) => {
  const answer = Promise.withResolvers<object>();
  const seen: AbortSignal[] = [];
  const unary = async (_method: unknown, _request: unknown, { signal }: { signal: AbortSignal }): Promise<object> => {
    seen.push(signal);
    return answer.promise;
  };
  const stop = new AbortController();
  const starting = new CriRuntime({ unary } as unknown as GrpcChannel).startContainer('id', stop.signal);
  stop.abort();
  t.same(
    seen.map(({ aborted }) => aborted),
    [false],
  );
  answer.resolve({});
  await t.rejects(starting, { name: 'AbortError' });
});
