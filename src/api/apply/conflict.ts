import { StatusError, type StatusCause } from '../status.ts';
import { pathsOf, type FieldPath, type FieldSet } from './field-set.ts';
import type { ManagedEntry } from './managed-fields.ts';
import { pathText } from './path-text.ts';

/** A field that somebody applies with another value than its manager gave it. */
export interface Conflict {
  readonly owner: ManagedEntry;
  readonly path: FieldPath;
}

/** The answer counts all conflicts, and names this many. */
const LISTED_MAX = 1000;

/** One conflict for each field of the set. */
export function conflictsWith(owner: ManagedEntry, fields: FieldSet): Conflict[] {
  return pathsOf(fields).map((path) => ({ owner, path }));
}

/** 409 with a cause for each conflict (managedfields' NewConflictError). */
export class ApplyConflict extends StatusError {
  readonly conflicts: readonly Conflict[];

  constructor(conflicts: readonly Conflict[]) {
    super('Conflict', messageOf(conflicts), { details: { causes: causesOf(conflicts.slice(0, LISTED_MAX)) } });
    this.conflicts = conflicts;
  }
}

function causesOf(conflicts: readonly Conflict[]): StatusCause[] {
  return conflicts.map(({ owner, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${ownerText(owner)}`,
    field: pathText(path),
  }));
}

function messageOf(conflicts: readonly Conflict[]): string {
  const [first] = conflicts;
  if (first !== undefined && conflicts.length === 1)
    return `Apply failed with 1 conflict: conflict with ${ownerText(first.owner)}: ${pathText(first.path)}`;
  const byOwner = Map.groupBy(conflicts.slice(0, LISTED_MAX), ({ owner }) => ownerText(owner));
  const lines = [...byOwner]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([owner, found]) => [`conflicts with ${owner}:`, ...found.map(({ path }) => `- ${pathText(path)}`)]);
  return `Apply failed with ${conflicts.length} conflicts: ${lines.join('\n')}`;
}

function ownerText({ manager, operation, apiVersion, subresource }: ManagedEntry): string {
  const who =
    JSON.stringify(manager) + (subresource === undefined ? '' : ` with subresource ${JSON.stringify(subresource)}`);
  return operation === 'Update' ? `${who} using ${apiVersion}` : who;
}
