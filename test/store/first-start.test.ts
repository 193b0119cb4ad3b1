import t from 'tap';
import { allReadFormat2 } from '../../src/store/first-start.ts';
import type { MemberInfo } from '../../src/store/member-info.ts';
import { PEER } from '../../src/store/peer/peer-api.ts';
import { GrpcServer } from '../../src/wire/grpc/grpc-server.ts';
import { serveUnary } from '../../src/wire/grpc/grpc-service.ts';

void t.test('a new member compresses only when all others say that they read it', async (t) => {
  const member = async (says: object): Promise<MemberInfo & { server: GrpcServer }> => {
    const info = { clusterId: 1, members: [], learners: [], knowsUsers: true, ...says };
    const server = new GrpcServer({ methods: [serveUnary(PEER.info, () => info)] });
    const url = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
    return { id: 2, name: 'other', peerUrls: [url], clientUrls: [url], server };
  };
  const [upgraded, old, silent] = [await member({ readsFormat: 2 }), await member({}), await member({})];
  await silent.server.close(0);
  t.teardown(async () => Promise.all([upgraded.server.close(0), old.server.close(0)]));
  const compresses = async (...contacts: MemberInfo[]): Promise<boolean> =>
    allReadFormat2({ clusterId: 1, memberId: 1, contacts }, undefined, new AbortController().signal);
  t.equal(await compresses(), true, 'a founder');
  t.equal(await compresses(upgraded, { ...silent, clientUrls: [] }), true, 'one that has never run is not asked');
  t.equal(await compresses(upgraded, old), false);
  t.equal(await compresses(upgraded, silent), false);
});
