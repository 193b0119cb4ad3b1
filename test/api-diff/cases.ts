import { createHash } from 'node:crypto';
import { copyJson } from '../../src/api/copy-json.ts';
import { apiVersionOf, type Kind } from '../../src/api/kinds/kind.ts';
import { KINDS } from '../../src/api/kinds/rows.ts';
import { isFields, type Fields } from '../../src/api/patch/safe-keys.ts';
import { specimensOf, valueAt, type Path, type Specimen } from './generate-objects.ts';

/** One request: a specimen with one field changed. */
export interface Case {
  /** As `update apps/v1 Deployment spec.replicas: zero`. */
  readonly id: string;
  readonly verb: 'create' | 'apply' | 'update';
  readonly kind: Kind;
  /** The URL's path of the kind's collection. */
  readonly collection: string;
  readonly specimen: Specimen;
  /** The field's new value; undefined drops it. */
  readonly value: unknown;
}

/** Stored, these would change the answers to other cases, or make a server call an address. */
const NEVER_STORED =
  /Webhook|Policy(?:Binding)?$|^(?:APIService|FlowSchema|LimitRange|Namespace|ResourceQuota|ServiceCIDR)$/;
const STORED_ALL_THE_SAME = new Set(['NetworkPolicy']);
/** A binding needs a pod, and kube-apiserver serves no beta kind by default. */
const isLeftOut = ({ kind, version }: Kind): boolean => kind === 'Binding' || version.includes('beta');
const SENT_AS = {
  apply: new Set(['as it is', 'null', 'empty', 'twice']),
  update: new Set(['as it is', 'drop', 'zero', 'other', 'other unit']),
};

/** Every case, kind by kind. */
export function* allCases(): Generator<Case> {
  for (const kind of KINDS.filter((one) => !isLeftOut(one))) {
    const apiVersion = apiVersionOf(kind);
    const root = `${kind.group === '' ? '/api' : '/apis'}/${apiVersion}`;
    const collection = `${root}${kind.namespaced ? '/namespaces/default' : ''}/${kind.plural}`;
    for (const specimen of specimensOf(kind))
      for (const [change, value] of changesOf(specimen))
        for (const verb of verbsOf(kind, specimen.path, change)) {
          const id = `${verb} ${apiVersion} ${kind.kind} ${specimen.path.join('.')}: ${change}`;
          yield { id, verb, kind, collection, specimen, value };
        }
  }
}

/** `count` cases that the seed draws, in the order of allCases(). A case more or less does not change the draw of the others. */
export function drawCases(cases: readonly Case[], count: number, seed: string): Case[] {
  const lots = cases.map(({ id }) => digest(`${seed} ${id}`));
  const last = lots.toSorted()[Math.min(count, lots.length) - 1] ?? '';
  return cases.filter((_, i) => (lots[i] ?? '') <= last);
}

/** A short name for a text. */
export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

function verbsOf({ kind, verbs }: Kind, path: Path, change: string): Case['verb'][] {
  if (!verbs.includes('update')) return ['create'];
  const isStored = (!NEVER_STORED.test(kind) || STORED_ALL_THE_SAME.has(kind)) && !path.includes('conversion');
  return [
    'create',
    ...(SENT_AS.apply.has(change) && kind !== 'Pod' ? (['apply'] as const) : []),
    ...(SENT_AS.update.has(change) && isStored && kind !== 'PodTemplate' ? (['update'] as const) : []),
  ];
}

function changesOf({ object, path, choices }: Specimen): [string, unknown][] {
  const value = valueAt(object, path);
  const own = Object.entries({ ...changesByType(value), ...Object.fromEntries(choices.map((one) => [one, one])) });
  return [['as it is', value], ['drop', undefined], ['null', null], ...own.filter(([, other]) => other !== value)];
}

function changesByType(value: unknown): Fields {
  if (typeof value === 'boolean') return { other: !value, text: 'true' };
  if (typeof value === 'number') return { other: value + 1, zero: 0, negative: -1, huge: 2 ** 31 - 1, text: '1' };
  if (value === '1' || value === '1Gi') {
    const unit = value === '1' ? '1000m' : '1073741824';
    return { empty: '', zero: '0', other: '2Gi', negative: '-1', tiny: '0.0001', 'other unit': unit };
  }
  if (typeof value === 'string')
    return { empty: '', other: `${value}1`, wrong: 'No Such/word!', long: 'a'.repeat(300), up: '../a', number: 7 };
  if (Array.isArray(value)) return { empty: [], twice: [...(value as unknown[]), ...value.slice(0, 1)] };
  return isFields(value) ? { empty: {} } : {};
}

/** A copy of the object with the value at the path. It stays as it is where the path leads nowhere. */
export function changed(object: Fields, path: Path, value: unknown): Fields {
  const copy = copyJson(object);
  const parent = valueAt(copy, path.slice(0, -1));
  const key = path.at(-1) ?? '';
  if (Array.isArray(parent)) parent.splice(Number(key), 1, ...(value === undefined ? [] : [value]));
  else if (isFields(parent)) parent[key] = value;
  return copy;
}
