import type { Node } from './objects.ts';
import { annotationOf } from './persistent-volume.ts';
import { NODE_COPIED } from './volume-copies.ts';

/** When the node last copied a claim, as RFC 3339; undefined when it never did. @param copies as copiesOf() names them */
export function copyTimeOf(node: Node | undefined, copies: string): string | undefined {
  const time = jsonAnnotation(node, NODE_COPIED)[copies];
  return typeof time === 'string' && !Number.isNaN(Date.parse(time)) ? time : undefined;
}

/** A board writes its own annotations, so anything but a JSON object counts as an empty one. */
function jsonAnnotation(node: Node | undefined, name: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse((node && annotationOf(node, name)) ?? '{}');
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}
