import t from 'tap';
import { GrpcServer } from '../../../src/wire/grpc/grpc-server.ts';

void t.test('a port without TLS answers HTTP/1.1 too, as etcd does for curl', async (t) => {
  const server = new GrpcServer({ methods: [], onHttp: (request, response) => void response.end(request.url ?? '') });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  t.teardown(async () => server.close(0));
  t.equal(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), '/metrics');
});
