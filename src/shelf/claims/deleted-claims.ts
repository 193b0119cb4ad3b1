import { isConditionTrue } from '../../api/condition.ts';
import { errorText } from '../../api/error-text.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import { deletedClaimOf, type DeletedDetails, NODE_DELETED, parseDeletedVolumes } from '../../api/local-volume.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Node, PersistentVolume } from '../../api/objects.ts';
import { annotationOf, sizeOf } from '../../api/persistent-volume.ts';
import { isReason } from '../../api/status.ts';
import { textOrder } from '../../api/text-order.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';
import { callBoard } from '../call-board.ts';

type InTrash = DeletedDetails & { readonly node: Node };

/** The data of a deleted claim: a folder in a board's trash, or a volume that its class has retained. */
export interface DeletedClaim {
  readonly namespace: string;
  readonly name: string;
  /** When it was deleted, as RFC 3339; empty when a volume does not tell. */
  readonly time: string;
  readonly size: string;
  readonly board: string;
  readonly trash?: InTrash;
  /** For a mirrored claim: its images in the trash of all boards, `trash` among them. */
  readonly images?: readonly InTrash[];
  readonly retained?: PersistentVolume;
}

/** Deleted claims whose data is still there, newest first. @param only the one claim that is wanted */
export async function listDeleted(
  client: ApiClient,
  only?: { readonly namespace: string; readonly name: string },
): Promise<readonly DeletedClaim[]> {
  const body: Record<string, string> = only === undefined ? {} : { namespace: only.namespace, claim: only.name };
  const onBoards = (await client.list(nodes)).items.map(async (node) =>
    (await trashOf(client, node, body)).map((one): DeletedClaim => {
      const board = node.metadata?.name ?? '';
      return { ...deletedClaimOf(one), size: one.storage, board, trash: { ...one, node } };
    }),
  );
  const sameData = Map.groupBy((await Promise.all(onBoards)).flat(), ({ trash }) => trash?.folder);
  const inTrash = [...sameData.values()].flatMap((all): readonly DeletedClaim[] => {
    const mirrored = all.filter(({ trash }) => trash?.image !== undefined);
    const [first] = mirrored;
    const [board, images] = [mirrored.map((one) => one.board).join(), mirrored.flatMap(({ trash }) => trash ?? [])];
    return first === undefined ? all : [{ ...first, board, images }];
  });
  const retained = (await client.list(persistentVolumes)).items.filter(isRetained).map((volume): DeletedClaim => {
    const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
    const time = volume.status?.lastPhaseTransitionTime ?? '';
    return { namespace, name, time, size: String(sizeOf(volume)), board: homeOf(volume) ?? '', retained: volume };
  });
  return [...inTrash, ...retained]
    .filter(({ namespace, name }) => only === undefined || (namespace === only.namespace && name === only.name))
    .toSorted((a, b) => textOrder(b.time, a.time));
}

/** Asks the board. The Node's shorter list stands in when the board is silent, runs an older release, or may not be asked. */
async function trashOf(
  client: ApiClient,
  node: Node,
  body: Record<string, string>,
): Promise<readonly DeletedDetails[]> {
  const told = parseDeletedVolumes(annotationOf(node, NODE_DELETED));
  if (!isConditionTrue(node, 'Ready')) return told;
  const board = node.metadata?.name ?? '';
  try {
    return await callBoard<readonly DeletedDetails[]>(client, board, { name: 'deleted', body });
  } catch (error) {
    if (told.length === 0 || isReason(error, 'NotFound') || isReason(error, 'Forbidden')) return told;
    throw new Error(`${board} does not say what it keeps: ${errorText(error)}`, { cause: error });
  }
}

/** Whether its claim was deleted and its class keeps it. */
function isRetained(volume: PersistentVolume): boolean {
  const isKept = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete' && !isDeleting(volume);
  return isKept && volume.status?.phase === 'Released';
}
