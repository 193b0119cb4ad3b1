import { open } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { Holder } from './shared-images.ts';

/** `public`, or the pull secrets of a private image, with commas: the board that takes a blob passes it on by the same rule. */
export const ACCESS_HEADER = 'bramble-access';
const STALLED_MS = 60_000;

/** Who may have a private image. Neither rests on anything that the asking board can write. */
export interface Entitlements {
  /** Whether the controllers have named the board as a standby for the image. */
  readonly standsBy: (board: string, reference: string) => boolean;
  /** Whether the API lets the board read this Secret, as it does for the Secrets of the board's pods. */
  readonly mayRead: (board: string, secret: string) => Promise<boolean>;
}

/** Sends a blob to a board that is entitled to one of the images that have it. Any other gets 404, as for a missing blob. */
export async function serveBlob(
  board: string,
  holders: readonly Holder[],
  entitlements: Entitlements,
  response: ServerResponse,
): Promise<void> {
  const holder = holders.find(({ isPublic }) => isPublic) ?? (await entitledTo(board, holders, entitlements));
  await using file = holder && (await open(holder.blob.path).catch(() => undefined));
  if (holder === undefined || file === undefined) return void response.writeHead(404).end();
  response.setTimeout(STALLED_MS, () => response.destroy());
  const { mediaType, bytes } = holder.blob;
  const access = holder.isPublic ? 'public' : holder.secrets.join();
  response.writeHead(200, { 'content-type': mediaType, 'content-length': bytes, [ACCESS_HEADER]: access });
  await pipeline(file.createReadStream(), response);
}

async function entitledTo(
  board: string,
  holders: readonly Holder[],
  { standsBy, mayRead }: Entitlements,
): Promise<Holder | undefined> {
  for (const holder of holders) {
    if (standsBy(board, holder.reference)) return holder;
    for (const secret of holder.secrets) if (await mayRead(board, secret).catch(() => false)) return holder;
  }
  return undefined;
}
