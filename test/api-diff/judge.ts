import { isSameValue } from '../../src/api/apply/compare.ts';
import { copyJson } from '../../src/api/copy-json.ts';
import { qualifiedKind, type Kind, apiVersionOf } from '../../src/api/kinds/kind.ts';
import { isFields } from '../../src/api/patch/safe-keys.ts';
import { BuiltInSchema } from '../../src/api/schema/built-in-schema.ts';
import { builtInDecoder, builtInEncoder } from '../../src/api/schema/load.ts';
import type { Verdict } from './sender.ts';

/** The sorts of disagreement, worst first. The first five fail a run. */
export const SORTS = [
  'server error',
  'we refuse',
  'we take',
  'round trip',
  'object differs',
  'code differs',
  'warnings differ',
  'owners differ',
] as const;

export interface Finding {
  readonly sort: (typeof SORTS)[number];
  readonly detail: string;
}

/** Values that each server draws, allocates or reads from its clock. */
const DRAWN: readonly (readonly [RegExp, string])[] = [
  [/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID'],
  [/"(?!2026-01-02T03:04:05)\d{4}-\d\d-\d\dT[\d:.]+Z"/g, '"TIME"'],
  [/(kube-api-access-|"name":"web(?=[b-z2-9]{5}"))[a-z\d]{5}/g, '$1'],
  [/"10\.(?:9[6-9]|1[01]\d)\.\d+\.\d+"/g, '"IP"'],
  [/(odePort":)3\d{4}/g, '$10'],
  // Pods leave a silent board after 30 s here, after 300 s upstream.
  [/"tolerationSeconds":300?\b/g, '"tolerationSeconds":30'],
  [/X509SHA256=\w+/g, 'KEY'],
  [/"resourceVersion":"\d+"/g, '"resourceVersion":""'],
];

export function isTaken({ code }: Pick<Verdict, 'code'>): boolean {
  return code === 200 || code === 201;
}

/** The answer's object as two servers can agree on it, apart from its owners. Null, `[]` and absent are one to Go. */
export function steadyObject({ body }: Verdict, { kind, verbs }: Kind): unknown {
  // The server's own loops write these while the case runs, and a review's answer is not about decoding.
  const hasOwnStatus = /^(?:CustomResourceDefinition|PriorityLevelConfiguration)$/.test(kind) || verbs.length === 1;
  // Go writes the empty status of a CSINode, whose one field belongs to a feature that is off.
  const hasEmptyStatus = kind === 'CSINode' && isSameValue(body['status'], {});
  const metadata = { ...body.metadata, managedFields: undefined };
  return steady({ ...body, metadata, ...(hasOwnStatus || hasEmptyStatus ? { status: undefined } : {}) });
}

function steady(value: unknown): unknown {
  const text = DRAWN.reduce((all, [pattern, word]) => all.replaceAll(pattern, word), JSON.stringify(value));
  return JSON.parse(text, (_key, one: unknown) => (one === null || isSameValue(one, []) ? undefined : one));
}

/** The worst thing to say of our answer beside upstream's; undefined when they agree. */
export function judge(kind: Kind, ours: Verdict, theirs: Verdict): Finding | undefined {
  const said = `ours ${textOf(ours)}; upstream ${textOf(theirs)}`;
  if (ours.code === 0 || theirs.code === 0) return undefined; // the case that creates the specimen tells of it
  if (ours.code >= 500 && theirs.code < 500) return { sort: 'server error', detail: said };
  if (isTaken(ours) !== isTaken(theirs)) return { sort: isTaken(ours) ? 'we take' : 'we refuse', detail: said };
  if (!isTaken(ours)) return ours.code === theirs.code ? undefined : { sort: 'code differs', detail: said };
  const owners = ({ body }: Verdict): unknown =>
    steady({ all: body.metadata?.managedFields?.filter(({ subresource }) => subresource === undefined) });
  const findings: Finding[] = [
    { sort: 'round trip', detail: roundTripFault(kind, ours) },
    { sort: 'object differs', detail: differenceOf(steadyObject(ours, kind), steadyObject(theirs, kind)) },
    { sort: 'warnings differ', detail: differenceOf(ours.warnings, theirs.warnings) },
    { sort: 'owners differ', detail: differenceOf(owners(ours), owners(theirs)) },
  ];
  return findings.find(({ detail }) => detail !== '');
}

/** How an object differs after a client has read it in protobuf and sent it back; empty when it does not. */
export function roundTripFault(kind: Kind, { body }: Verdict): string {
  const schema = new BuiltInSchema(kind.definition, qualifiedKind(kind));
  const decoded = builtInDecoder().decode(kind.definition, builtInEncoder().encode(kind.definition, body));
  const [before, after] = [copyJson(body), { ...decoded, apiVersion: apiVersionOf(kind), kind: kind.kind }];
  for (const object of [before, after]) {
    schema.conform(object);
    schema.applyDefaults(object);
  }
  return differenceOf(steady(before), steady(after));
}

function textOf(verdict: Verdict): string {
  const { message } = verdict.body;
  return typeof message === 'string' && !isTaken(verdict)
    ? `${verdict.code} ${message.slice(0, 900)}`
    : `${verdict.code}`;
}

/** The first place in which two values differ; empty when there is none. */
function differenceOf(a: unknown, b: unknown, path = ''): string {
  if (isSameValue(a, b)) return '';
  const isAlike = (isFields(a) && isFields(b)) || (Array.isArray(a) && Array.isArray(b) && a.length === b.length);
  if (!isAlike) return `${path}: ${JSON.stringify(a)?.slice(0, 300)} against ${JSON.stringify(b)?.slice(0, 300)}`;
  const [left, right] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
  const keys = [...new Set([...left.keys(), ...right.keys()])];
  return keys.map((key) => differenceOf(left.get(key), right.get(key), `${path}.${key}`)).find(Boolean) ?? '';
}
