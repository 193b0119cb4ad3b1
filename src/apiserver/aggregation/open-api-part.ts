import type { RemoteVersion } from './api-services.ts';
import type { Backends } from './backend.ts';
import { fetchJson, recordOf } from './remote-documents.ts';

/** What another server's OpenAPI 2 document says of one group version. */
export interface OpenApiPart {
  readonly paths: Readonly<Record<string, unknown>>;
  readonly definitions: Readonly<Record<string, unknown>>;
}

const REFERENCE = /"\$ref":"#\/definitions\/([^"]+)"/g;

/** @throws Error: the server does not answer */
export async function fetchOpenApiPart(
  backends: Backends,
  remote: RemoteVersion,
  signal: AbortSignal,
): Promise<OpenApiPart> {
  const { paths, definitions } = recordOf(await fetchJson(backends, remote, '/openapi/v2', signal));
  const prefix = `/apis/${remote.group}/${remote.version}/`;
  const own = Object.entries(recordOf(paths)).filter(([path]) => path.startsWith(prefix));
  return { paths: Object.fromEntries(own), definitions: referredTo(own, recordOf(definitions)) };
}

/** The definitions that a value refers to, and those that these refer to. */
function referredTo(value: unknown, definitions: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const found = new Map<string, unknown>();
  const waiting = [value];
  while (waiting.length > 0) {
    for (const [, name = ''] of JSON.stringify(waiting.pop()).matchAll(REFERENCE)) {
      if (found.has(name) || !Object.hasOwn(definitions, name)) continue;
      found.set(name, definitions[name]);
      waiting.push(definitions[name]);
    }
  }
  return Object.fromEntries(found);
}
