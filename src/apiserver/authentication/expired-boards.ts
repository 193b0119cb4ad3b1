import { X509Certificate } from 'node:crypto';
import { EXPIRED_BOARD } from '../../api/expired-boards.ts';
import { nodeNameOf } from '../authorization/node-identity.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import type { Authenticator } from './authenticator.ts';
import { withoutRemovedBoards } from './removed-boards.ts';
import { userOf } from './x509-authenticator.ts';

const REQUESTS = /^\/apis\/certificates\.k8s\.io\/v1\/certificatesigningrequests(\/[^/]+)?$/;
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
/** The groups of a worker's token. */
const GROUPS = ['system:bootstrappers', 'system:bootstrappers:bramble:worker'];

/**
 * Bramble's own: a worker that was off past its certificate's end has no token any more. Its dead certificate counts as a token for
 * its own name, while its Node exists. TLS has proved that it holds the key.
 */
export function expiredBoardAuthenticator(caPem: string, registry: RegistryAccess, nowMs: () => number): Authenticator {
  const boards = withoutRemovedBoards(
    {
      async authenticate({ peerCertificate: certificate, isPeerVerified, path }) {
        if (isPeerVerified || certificate === undefined || !REQUESTS.test(path)) return null;
        const isDead =
          certificate.validToDate.getTime() < nowMs() && [certificate.keyUsage].flat().includes(CLIENT_AUTH);
        return isDead && certificate.verify(new X509Certificate(caPem).publicKey) ? userOf(certificate) : null;
      },
    },
    registry,
  );
  return {
    async authenticate(request, signal) {
      const user = await boards.authenticate(request, signal);
      const board = user === null ? null : nodeNameOf(user);
      if (user === null || board === null) return null;
      const node = await registry.get('nodes', '', board, { freshness: 'cache' }).catch(() => undefined);
      return node === undefined ? null : { ...user, name: `${EXPIRED_BOARD}${board}`, groups: GROUPS };
    },
  };
}
