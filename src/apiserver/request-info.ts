import { parseFieldSelector } from '../api/selector.ts';
import { isTrue } from '../api/query-flag.ts';

/** What a request's method and path ask for (apiserver pkg/endpoints/request/requestinfo.go). */
export interface RequestInfo {
  readonly isResourceRequest: boolean;
  /** API verb; for non-resource requests the HTTP method in lower case. */
  readonly verb: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /** Path after the subresource with its leading slash, still escaped; else empty. */
  readonly restPath: string;
  readonly path: string;
}

const VERBS: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  HEAD: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};
/** Subresources of namespaces: `/namespaces/x/status` is no resource `status` in x. */
const NAMESPACE_SUBRESOURCES = new Set(['status', 'finalize']);

/** Between two parts of a path: an escaped slash is one too, as Go's servers read paths after unescaping them. */
const SLASH = /\/|%2f/i;
const PART = /(?:(?!%2f)[^/])+/gi;

/** Reads a request's path. Never fails: any other path makes a non-resource request. */
export function requestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const pieces = path.split(SLASH);
  const parts = pieces.filter((part) => part !== '').map(unescape);
  const other: RequestInfo = {
    isResourceRequest: false,
    verb: method.toLowerCase(),
    group: '',
    version: '',
    resource: '',
    subresource: '',
    namespace: '',
    name: '',
    restPath: '',
    path,
  };
  const home = groupVersionOf(parts);
  if (home === null) return other;
  const { group, version, isDeprecatedWatch, rest } = home;
  const { namespace, segments } = namespaceOf(rest);
  const [resource = '', name = '', subresource = '', ...restParts] = segments;
  if (resource === '') return { ...other, group, version };
  const hasRest = restParts.length > 0 || pieces.at(-1) === '';
  const restPath = hasRest ? restAfter(path, parts.length - restParts.length) : '';
  const verb = isDeprecatedWatch ? 'watch' : (VERBS[method] ?? method.toLowerCase());
  const found = { ...other, isResourceRequest: true, verb, group, version, resource, subresource, namespace, restPath };
  if (name !== '') return { ...found, name };
  if (verb === 'get')
    return { ...found, verb: isTrue(query.get('watch')) ? 'watch' : 'list', name: selectedName(query) };
  if (verb === 'delete') return { ...found, verb: 'deletecollection' };
  return found;
}

/** What follows the first `count` parts, still escaped: an escaped slash in it is its reader's. */
function restAfter(path: string, count: number): string {
  const last = [...path.matchAll(PART)][count - 1];
  const end = last === undefined ? path.length : last.index + last[0].length;
  const rest = path.slice(end);
  // A slash at the end is a folder's, by which the backend tells pages from it.
  return rest === '' ? '' : `/${rest.replace(/^(\/|%2f)+/i, '')}`;
}

interface Home {
  readonly group: string;
  readonly version: string;
  readonly isDeprecatedWatch: boolean;
  readonly rest: readonly string[];
}

function groupVersionOf(parts: readonly string[]): Home | null {
  const [prefix, first = '', second = ''] = parts;
  const isCore = prefix === 'api' && parts.length >= 3;
  if (!isCore && !(prefix === 'apis' && parts.length >= 4)) return null;
  const rest = parts.slice(isCore ? 2 : 3);
  const isDeprecatedWatch = rest[0] === 'watch';
  return {
    group: isCore ? '' : first,
    version: isCore ? first : second,
    isDeprecatedWatch,
    rest: isDeprecatedWatch ? rest.slice(1) : rest,
  };
}

function namespaceOf(rest: readonly string[]): { namespace: string; segments: readonly string[] } {
  const [first, namespace = '', third] = rest;
  if (first !== 'namespaces' || namespace === '') return { namespace: '', segments: rest };
  if (third === undefined || NAMESPACE_SUBRESOURCES.has(third)) return { namespace, segments: rest };
  return { namespace, segments: rest.slice(2) };
}

/** A list or watch of one name is authorized as such: `metadata.name=x`. */
function selectedName(query: URLSearchParams): string {
  const text = query.get('fieldSelector');
  if (text === null) return '';
  try {
    const named = parseFieldSelector(text).find(({ key, operator }) => key === 'metadata.name' && operator === 'In');
    return named?.values[0] ?? '';
  } catch {
    return ''; // the handler says what is wrong with it
  }
}

function unescape(part: string): string {
  try {
    return part.includes('%') ? decodeURIComponent(part) : part;
  } catch {
    return part;
  }
}
