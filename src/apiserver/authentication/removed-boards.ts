import { endsCertificate, removalOf } from '../../api/removed-boards.ts';
import { isReason, StatusError } from '../../api/status.ts';
import { nodeNameOf } from '../authorization/node-identity.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import type { Authenticator } from './authenticator.ts';

/** Bramble's own: refuses the certificates that a board had before `bramble board remove`. */
export function withoutRemovedBoards(certificates: Authenticator, registry: RegistryAccess): Authenticator {
  return {
    async authenticate(request, ...rest) {
      const user = await certificates.authenticate(request, ...rest);
      const board = user === null ? null : nodeNameOf(user);
      if (board === null) return user;
      const { namespace, name } = removalOf(board);
      const removal = await registry
        .get('configmaps', namespace, name, { freshness: 'cache' })
        .catch((error: unknown) => {
          if (!isReason(error, 'NotFound')) throw error;
          return undefined;
        });
      if (removal !== undefined && endsCertificate(removal, request.peerCertificate?.validFromDate.getTime() ?? 0))
        throw new StatusError('Unauthorized', `board ${board} was removed from the cluster`);
      return user;
    },
  };
}
