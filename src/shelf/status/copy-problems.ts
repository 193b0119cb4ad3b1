import { readyControlBoards } from '../../api/control-boards.ts';
import { storeCopyReportOf } from '../../api/copy-reports.ts';
import { isDiskLost, whyNoCopies } from '../../api/local-volume-plan.ts';
import type { KubeObject, Node, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { COPY_ASKED, COPY_SCHEDULE, copySchedule } from '../../api/volume-copies.ts';
import { placeOf } from '../claims/claim-place.ts';
import { ago } from './ago.ts';
import type { Problem } from './shelf-status.ts';
import type { Shelf } from './shelf.ts';

const HOUR_MS = 3_600_000;
/** A copy waits for those before it, and a large one takes hours. */
const LATE_MS = 12 * HOUR_MS;
/** A recovery file on the owner's machine counts as a backup away from the shelf for this long. */
const SAVED_MS = 30 * 24 * HOUR_MS;
/** So many runs of a schedule are looked at to find its longest pause: a week of working days has one. */
const RUNS_LOOKED_AT = 200;

/** Copies of claims and of the store that fail, are late, or would be lost with the shelf. */
export function copyProblems(shelf: Shelf): readonly Problem[] {
  return [
    ...[placeProblem(shelf) ?? []].flat(),
    ...readyControlBoards(shelf.nodes).flatMap((node) => storeProblem(node, shelf.nowMs) ?? []),
    ...shelf.claims.flatMap((claim) => claimProblem(shelf, claim) ?? []),
  ];
}

function claimProblem(shelf: Shelf, claim: PersistentVolumeClaim): Problem | undefined {
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const { volume, home, node, backup } = placeOf(claim, shelf);
  const [about, named] = [`claim ${namespace}/${name}`, `${name} --namespace ${namespace}`];
  const { failure, warning, noFolder, place, time } = backup;
  const last = lastSuccess(time, shelf.nowMs);
  if (volume !== undefined && noFolder !== undefined) {
    const next = isDiskLost(volume, node)
      ? `mount the disk again, or: bramble claim free ${named} --from-copy`
      : `bramble claim copies ${named}`;
    return { about, text: `it has no folder on ${home}: ${noFolder}`, next };
  }
  if (home !== undefined && node === undefined)
    return {
      about,
      text: `its data is on ${home}, which the cluster does not have any more`,
      next: `bramble claim free ${named} --from-copy`,
    };
  const never = whyNoCopies(claim, volume, shelf.nowMs);
  if (never !== undefined)
    return { about, text: `it is not copied (${last}): ${never}`, next: `kubectl edit pvc ${named}` };
  const schedule = annotationOf(claim, COPY_SCHEDULE);
  if (volume === undefined || (schedule ?? annotationOf(claim, COPY_ASKED)) === undefined) return undefined;
  const next = `bramble claim copy ${named} --wait`;
  if (failure !== undefined) return { about, text: `its copy fails (${last}): ${failure}`, next };
  const keeper = /^board (.*)$/.exec(place ?? '')?.[1];
  if (keeper !== undefined && !shelf.nodes.some(({ metadata }) => metadata?.name === keeper))
    return { about, text: `its last copy was on ${keeper}, which the cluster does not have any more`, next };
  if (schedule !== undefined && isLate(schedule, time, volume, shelf.nowMs))
    return { about, text: `its copy is late (${last})`, next };
  return warning === undefined ? undefined : { about, text: `its last copy had trouble: ${warning}`, next };
}

function storeProblem(node: Node, nowMs: number): Problem | undefined {
  const report = storeCopyReportOf(node);
  if (report === undefined) return undefined;
  const [about, next] = [`board ${node.metadata?.name}`, 'bramble backup now'];
  const last = lastSuccess(report.time, nowMs);
  if (report.failure !== undefined)
    return { about, text: `its copy of the store fails (${last}): ${report.failure}`, next };
  // The report of a board that was upgraded is younger than its Node, and its first copy follows at once.
  return isLate('nightly', report.time, node, nowMs)
    ? { about, text: `its copy of the store is late (${last})`, next }
    : undefined;
}

/** Said from the first copy on. A recent recovery file on the owner's machine is enough while no claim is copied. */
function placeProblem({ nodes, claims, nowMs }: Shelf): Problem | undefined {
  const reports = nodes.flatMap((node) => storeCopyReportOf(node) ?? []);
  const newest = reports.filter(({ place }) => place !== undefined).toSorted((a, b) => msOf(b.time) - msOf(a.time))[0];
  if (newest?.place !== 'shelf') return undefined;
  const isSaved = reports.some(({ saved }) => nowMs - msOf(saved) < SAVED_MS);
  if (isSaved && !claims.some((claim) => annotationOf(claim, COPY_SCHEDULE) !== undefined)) return undefined;
  const away = 'name a NAS or a bucket in the Secret bramble-copies (docs/data.md)';
  return {
    about: 'backups',
    text: `${isSaved ? 'the copies of claims lie' : 'all copies lie'} on the shelf alone, and would be lost with it`,
    next: isSaved ? away : `bramble backup save cluster.recovery, and ${away}`,
  };
}

/** Judged by the schedule's longest pause, since the reader does not know the board's time zone. */
function isLate(text: string, last: string | undefined, { metadata }: KubeObject, nowMs: number): boolean {
  const schedule = copySchedule(text, '', 'UTC');
  const sinceMs = msOf(last ?? metadata?.creationTimestamp) || nowMs;
  let atMs = sinceMs;
  for (let run = 0; run < RUNS_LOOKED_AT; run += 1) {
    const nextMs = schedule.next(atMs) ?? Infinity;
    if (nowMs - sinceMs <= nextMs - atMs + LATE_MS) return false;
    atMs = nextMs;
  }
  return true;
}

function lastSuccess(time: string | undefined, nowMs: number): string {
  return time === undefined ? 'it has no copy yet' : `the last good one is ${ago(msOf(time), nowMs)} old`;
}

function msOf(time: string | undefined): number {
  return Date.parse(time ?? '') || 0;
}
