import { readFileSync } from 'node:fs';
import { apiVersionOf } from '../../src/api/kinds/kind.ts';
import { KINDS } from '../../src/api/kinds/rows.ts';
import type { UnknownObject } from '../../src/api/objects.ts';
import { parseYamlDocuments } from '../../src/api/yaml.ts';
import type { Answer } from './http-client.ts';

/**
 * What an API server answers to good and bad objects. test/testdata/answers has the objects, and beside them the answers of
 * kube-apiserver 1.36.3 (record-answers.ts asks it), with 1.37's changes to autoscalers and `maxUnavailable` written in.
 */
export const AREAS = ['workloads', 'batch', 'networking', 'policy', 'autoscaling', 'server', 'warnings'] as const;

export const FOLDER = new URL('../testdata/answers/', import.meta.url);
const NAMESPACE = 'answers';

export type Ask = (method: string, path: string, body?: object) => Promise<Answer>;

/** The part of an answer that counts: the object without fields that differ each time, or the faults, in any order. */
export type Told = Readonly<Record<string, unknown>>;

/** Creates the objects of an area one after the other; one that is there already is updated. */
export async function answersTo(area: string, ask: Ask): Promise<Record<string, Told>> {
  await ask('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } });
  const told: Record<string, Told> = {};
  const asked = new Set<string>();
  const documents = parseYamlDocuments(readFileSync(new URL(`${area}.yaml`, FOLDER), 'utf8')) as UnknownObject[];
  for (const [i, object] of documents.entries()) {
    const kind = KINDS.find((row) => row.kind === object.kind && apiVersionOf(row) === object.apiVersion);
    if (kind === undefined) throw new Error(`no row for ${object.apiVersion} ${object.kind}`);
    const root = kind.group === '' ? '/api/v1' : `/apis/${apiVersionOf(kind)}`;
    const path = `${root}${kind.namespaced ? `/namespaces/${NAMESPACE}` : ''}/${kind.plural}`;
    const own = `${path}/${object.metadata?.name}`;
    const name = `${object.kind} ${object.metadata?.name}`;
    const current = asked.has(name) ? (await ask('GET', own)).json : undefined;
    asked.add(name);
    const isThere = current?.['kind'] === object.kind;
    const { resourceVersion = '' } = (current?.['metadata'] ?? {}) as { resourceVersion?: string };
    const body = isThere ? { ...object, metadata: { ...object.metadata, resourceVersion } } : object;
    const answer = await (isThere ? ask('PUT', own, body) : ask('POST', path, body));
    told[`${i} ${name}`] = whatCounts(answer);
  }
  return told;
}

function whatCounts({ code, json = {}, headers }: Answer): Told {
  const warnings = [headers['warning'] ?? []]
    .flat()
    .flatMap((text) => text.split(/, (?=299 )/))
    .toSorted();
  const more = warnings.length === 0 ? {} : { warnings };
  if (json['kind'] !== 'Status') return { code, object: withoutServerFields(json), ...more };
  const { causes = [] } = (json['details'] ?? {}) as { causes?: { field?: string; message?: string }[] };
  // kube-apiserver quotes composed values as its internal types have them.
  const plain = (message = ''): string => message.replace(/value: (?:\{.*\}|\[.*\]|null)(?=: |$)/, 'value: …');
  const errors = [...new Set(causes.map(({ field, message }) => `${field}: ${plain(message)}`))].toSorted();
  return { code, reason: json['reason'], ...(errors.length > 0 ? { errors } : { message: json['message'] }), ...more };
}

function withoutServerFields(json: Record<string, unknown>): unknown {
  const { uid, ...metadata } = json['metadata'] as Record<string, unknown>;
  for (const field of ['resourceVersion', 'creationTimestamp', 'managedFields']) delete metadata[field];
  const text = JSON.stringify({ ...json, metadata }).replaceAll(/"\d{4}-\d\d-\d\dT[\d:.]+Z"/g, '"TIME"');
  return sorted(JSON.parse(text.replaceAll(String(uid), 'UID')));
}

/** Go's `null` for a time that is not set says as much as nothing. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([, inner]) => inner !== null);
  return Object.fromEntries(
    entries.toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([key, inner]) => [key, sorted(inner)]),
  );
}
