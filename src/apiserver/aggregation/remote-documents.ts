import type { IncomingMessage } from 'node:http';
import { beyondLimits, DEPTH_ONLY } from '../../api/json-limits.ts';
import type { Backends } from './backend.ts';
import type { RemoteVersion } from './api-services.ts';

interface ResponseKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** apidiscovery.k8s.io/v2 APIResourceDiscovery */
export interface ResourceDiscovery {
  readonly resource: string;
  readonly responseKind: ResponseKind;
  readonly scope: 'Cluster' | 'Namespaced';
  readonly singularResource: string;
  readonly verbs: readonly string[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly subresources?: readonly {
    readonly subresource: string;
    readonly responseKind: ResponseKind;
    readonly verbs: readonly string[];
  }[];
}

/** What a server of the user's says that it serves in one group version. */
export interface RemoteDocuments {
  readonly resources: readonly ResourceDiscovery[];
  /** As OpenAPI's index has it, `/openapi/v3/apis/...?hash=...`; absent: the server says nothing in OpenAPI 3. */
  readonly openApiUrl?: string;
}

const PROBE_MS = 5000;
const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;
/** May do everything, so that no rule of the other server's can make it look dead (kube-aggregator's own identity). */
const AGGREGATOR = { name: 'system:kube-aggregator', uid: '', groups: ['system:masters'], extra: {} };

/** Asks the server for its documents. @throws Error in the words of kube-aggregator's availability check */
export async function fetchDocuments(
  backends: Backends,
  remote: RemoteVersion,
  signal: AbortSignal,
): Promise<RemoteDocuments> {
  const path = `/apis/${remote.group}/${remote.version}`;
  const list = await fetchJson(backends, remote, path, signal);
  const index = await fetchJson(backends, remote, '/openapi/v3', signal).catch(() => ({})); // older ones have none
  const url = recordOf(recordOf(recordOf(index)['paths'])[path.slice(1)])['serverRelativeURL'];
  return {
    resources: resourcesOf(remote, recordOf(list)['resources']),
    ...(typeof url === 'string' && url.startsWith(`/openapi/v3${path}`) ? { openApiUrl: url } : {}),
  };
}

/** What the server answers to a GET; null unless it is JSON. @throws Error in the words of kube-aggregator */
export async function fetchJson(
  backends: Backends,
  remote: RemoteVersion,
  path: string,
  signal: AbortSignal,
): Promise<unknown> {
  const { namespace, name, port } = remote.service;
  const url = `https://${name}.${namespace}.svc:${port}${path}`;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(PROBE_MS)]);
  const headers = ['Host', `${name}.${namespace}.svc:${port}`, 'Accept', 'application/json'];
  try {
    const request = await backends.open(remote, { method: 'GET', path, headers, user: AGGREGATOR }, limit);
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      request.once('response', resolve);
      request.once('error', reject);
    });
    request.end();
    const answer = await answered;
    const code = answer.statusCode ?? 500;
    if (code < 200 || code >= 300) {
      answer.destroy();
      throw new BadStatus(`bad status from ${url}: ${code}`);
    }
    return parse(await textOf(answer));
  } catch (error) {
    signal.throwIfAborted();
    const why = limit.aborted ? 'context deadline exceeded' : (error as Error).message;
    const said = error instanceof BadStatus ? why : `Get "${url}": ${why}`;
    throw new Error(`failing or missing response from ${url}: ${said}`, { cause: error });
  }
}

class BadStatus extends Error {}

async function textOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > DOCUMENT_BYTES_MAX) throw new Error(`the answer is longer than ${DOCUMENT_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** Null unless the text is JSON: a server that answers something is there. */
function parse(text: string): unknown {
  if (beyondLimits(text, DEPTH_ONLY) !== null) return null;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return null;
  }
}

interface ListedResource {
  readonly resource: string;
  readonly subresource: string | undefined;
  readonly responseKind: ResponseKind;
  readonly verbs: readonly string[];
  readonly rest: Readonly<Record<string, unknown>>;
}

/** An APIResourceList's resources in the form of aggregated discovery, subresources below their resource. */
function resourcesOf(remote: RemoteVersion, list: unknown): ResourceDiscovery[] {
  const all = (Array.isArray(list) ? (list as unknown[]) : []).flatMap((item) => listed(remote, item));
  return all
    .filter(({ subresource }) => subresource === undefined)
    .map(({ resource, responseKind, verbs, rest }) => {
      const { namespaced, singularName, shortNames, categories } = rest;
      const subresources = all
        .filter((one) => one.resource === resource && one.subresource !== undefined)
        .map((one) => ({ subresource: one.subresource ?? '', responseKind: one.responseKind, verbs: one.verbs }));
      return {
        resource,
        responseKind,
        scope: namespaced === true ? 'Namespaced' : 'Cluster',
        singularResource: typeof singularName === 'string' ? singularName : '',
        verbs,
        ...(textsOf(shortNames).length > 0 ? { shortNames: textsOf(shortNames) } : {}),
        ...(textsOf(categories).length > 0 ? { categories: textsOf(categories) } : {}),
        ...(subresources.length > 0 ? { subresources } : {}),
      };
    });
}

function listed(remote: RemoteVersion, item: unknown): ListedResource[] {
  const { name, kind, group, version, verbs, ...rest } = recordOf(item);
  if (typeof name !== 'string' || typeof kind !== 'string') return [];
  const responseKind = {
    group: typeof group === 'string' && group !== '' ? group : remote.group,
    version: typeof version === 'string' && version !== '' ? version : remote.version,
    kind,
  };
  const [resource = '', subresource] = name.split('/');
  return [{ resource, subresource, responseKind, verbs: textsOf(verbs), rest }];
}

function textsOf(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : [];
}

export function recordOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
