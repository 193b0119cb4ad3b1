import { OBJECT_LIMITS } from './json-limits.ts';

/** A YAML document as a flat list: a collection is `open`, its nodes, `close`. */
export interface YamlEvent {
  readonly type: 'open' | 'close' | 'scalar' | 'alias';
  /** The name that the node is given, or that the alias refers to; empty if there is none. */
  readonly anchor: string;
  /** Characters of a scalar. */
  readonly length: number;
}

/** Nodes of a text with its aliases written out; keys count. Larger objects come as JSON, which costs a tenth. */
export const YAML_NODES_MAX = 100_000;
/** Characters that aliases may add: as many as a request may have. */
const ALIASED_LENGTH_MAX = 3 * 1024 * 1024;
/** Go's YAML lets aliases be 99 % of a document, and does not ask small ones (decode.go). */
const NODES_MIN = 1000;
const ALIASED_RATIO_MAX = 0.99;

/** The size of a node with its aliases written out. */
interface Size {
  nodes: number;
  length: number;
  height: number;
  isOpen: boolean;
}

/**
 * Refuses a text whose aliases, written out, would be too many nodes, too long or too deep ("billion laughs"), or would hold
 * themselves. It looks at the events, so that nothing has been built yet. @throws Error
 */
export function checkAliases(events: Iterable<YamlEvent>): void {
  const anchors = new Map<string, Size>();
  const open: Size[] = [];
  let nodes = 0;
  let aliased = 0;
  let aliasedLength = 0;
  for (const { type, anchor, length } of events) {
    let size: Size | undefined;
    if (type === 'close') size = open.pop();
    else if (type === 'alias') {
      size = anchors.get(anchor);
      if (size === undefined) continue; // the reader names the line
      if (size.isOpen) throw new Error('anchor value contains itself');
      aliased += size.nodes;
      aliasedLength += size.length;
      const isTooDeep = open.length + size.height > OBJECT_LIMITS.depthMax;
      if (isTooDeep || nodes + aliased > YAML_NODES_MAX || aliasedLength > ALIASED_LENGTH_MAX) throw excessive();
    } else {
      nodes += 1;
      size = { nodes: 1, length, height: 0, isOpen: true };
      if (anchor !== '') anchors.set(anchor, size);
    }
    if (size === undefined) continue;
    if (type === 'open') open.push(size);
    else close(size, open.at(-1));
  }
  if (nodes + aliased > NODES_MIN && aliased / (nodes + aliased) > ALIASED_RATIO_MAX) throw excessive();
}

function close(size: Size, parent: Size | undefined): void {
  size.isOpen = false;
  if (parent === undefined) return;
  parent.nodes += size.nodes;
  parent.length += size.length;
  parent.height = Math.max(parent.height, size.height + 1);
}

function excessive(): Error {
  return new Error('document contains excessive aliasing');
}
