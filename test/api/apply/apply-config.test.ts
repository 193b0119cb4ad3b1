import { readFileSync } from 'node:fs';
import t from 'tap';
import { applyConfig, trackUpdate, type Managed, type WriteScope } from '../../../src/api/apply/apply-config.ts';
import { ApplyConflict } from '../../../src/api/apply/conflict.ts';
import type { ManagedEntry } from '../../../src/api/apply/managed-fields.ts';
import type { MapType } from '../../../src/api/apply/merge-type.ts';
import { ANY } from '../../../src/api/apply/merge-type.ts';
import { pathText } from '../../../src/api/apply/path-text.ts';
import { customType, type MergeSchema } from '../../../src/api/apply/schema-type.ts';
import { ShapeTypes } from '../../../src/api/apply/shape-type.ts';
import type { UnknownObject } from '../../../src/api/objects.ts';
import { builtInShapes } from '../../../src/api/schema/load.ts';
import { Empty } from '../../empty.ts';

/** One write, and what sigs.k8s.io/structured-merge-diff v6.3.3 made of it. */
interface Step {
  readonly op: 'apply' | 'update';
  readonly manager: string;
  readonly force: boolean;
  readonly object: UnknownObject;
  readonly want: { readonly error?: string; readonly object: UnknownObject; readonly managers: object };
}

const CASES = new URL('../../testdata/apply-cases.json', import.meta.url);
/** Keeps the library's rule that nothing is owned before the first write: Kubernetes adds `before-first-apply` on top. */
const NOBODY: ManagedEntry = {
  manager: 'nobody',
  operation: 'Update',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:none': {} },
};

function scopeOf(type: MapType, manager: string, apiVersion = 'v1'): WriteScope {
  return {
    writer: { manager, apiVersion, subresource: '', time: '2026-01-01T00:00:00Z' },
    versions: { typeOf: () => type, convert: async (object) => object },
    isWritten: () => true,
  };
}

function shortName({ operation, manager }: ManagedEntry): string {
  return `${operation === 'Apply' ? 'a' : 'u'}/${manager}`;
}

void t.test('applyConfig() and trackUpdate() do as structured-merge-diff does', async (t) => {
  const { schema, cases } = JSON.parse(readFileSync(CASES, 'utf8')) as { schema: MergeSchema; cases: Step[][] };
  const type = customType(schema, ANY);

  for (const [i, steps] of cases.entries()) {
    let live: Managed = { object: {}, entries: [NOBODY] };
    for (const [j, { op, manager, force, object, want }] of steps.entries()) {
      const scope = scopeOf(type, manager);
      let error: string | undefined;
      if (op === 'update') live = { object, entries: await trackUpdate(live, object, scope) };
      else
        live = await applyConfig(live, { ...scope, config: object, isForced: force }).catch((reason: unknown) => {
          if (!(reason instanceof ApplyConflict)) throw reason;
          error = JSON.stringify(
            reason.conflicts.map(({ owner, path }) => `${shortName(owner)} ${pathText(path)}`).sort(),
          );
          return live;
        });
      const managers = live.entries.filter(({ manager: name }) => name !== 'nobody');
      const got = Object.fromEntries(managers.map((entry) => [shortName(entry), entry.fieldsV1]));
      const { metadata: _metadata, ...rest } = live.object;
      t.same({ error, object: rest, managers: got }, { error: want.error, ...want }, `case ${i}, step ${j}`);
    }
  }
});

const SHAPES = new ShapeTypes(builtInShapes());
const SERVICE = SHAPES.get('io.k8s.api.core.v1.Service');

/** A manager applies a Service; gives the result. */
async function applied(live: Managed, manager: string, spec: object, isForced = false): Promise<Managed> {
  if (SERVICE === undefined) throw new Error('no definition of Service');
  const config = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec };
  return applyConfig(live, { ...scopeOf(SERVICE, manager), config, isForced });
}

const NEW: Managed = { object: {}, entries: [] };

void t.test('a port without a protocol is the TCP port of the same number', async (t) => {
  const first = await applied(NEW, 'a', { ports: [{ port: 80, protocol: 'TCP', name: 'http' }] });
  const second = await applied(first, 'b', { ports: [{ port: 80, targetPort: 8080 }] });

  t.same(second.object['spec'], { ports: [{ port: 80, protocol: 'TCP', name: 'http', targetPort: 8080 }] });
});

void t.test('an empty list that Go writes anyway is no change', async (t) => {
  const type = SHAPES.get('io.k8s.api.core.v1.PodSpec');
  if (type === undefined) throw new Error('no definition of PodSpec');
  const live = { object: { nodeName: 'a' }, entries: [NOBODY] };

  t.same(await trackUpdate(live, { nodeName: 'a', containers: [] }, scopeOf(type, 'm')), [NOBODY]);
});

void t.test('what a manager stops applying goes, unless another has it', async (t) => {
  const first = await applied(NEW, 'a', { type: 'NodePort', ports: [{ port: 80 }, { port: 443 }] });
  const shared = await applied(first, 'b', { ports: [{ port: 443 }] });
  const last = await applied(shared, 'a', { type: 'NodePort' });

  t.same(last.object['spec'], { type: 'NodePort', ports: [{ port: 443 }] });
});

void t.test('applyConfig() refuses what others have set otherwise, and takes it by force', async (t) => {
  const first = await applied(NEW, 'a', { type: 'NodePort', ports: [{ port: 80, name: 'http' }] });
  const other = { type: 'ClusterIP', ports: [{ port: 80, name: 'web' }] };

  await t.rejects(applied(first, 'b', other), {
    reason: 'Conflict',
    message:
      'Apply failed with 2 conflicts: conflicts with "a":\n- .spec.type\n- .spec.ports[port=80,protocol="TCP"].name',
    details: {
      causes: [
        { reason: 'FieldManagerConflict', message: 'conflict with "a"', field: '.spec.type' },
        { field: '.spec.ports[port=80,protocol="TCP"].name' },
      ],
    },
  });
  const forced = await applied(first, 'b', other, true);
  t.match(forced.object['spec'], { type: 'ClusterIP' });
  t.same(
    forced.entries.map(({ manager, fieldsV1 }) => [manager, Object.keys(fieldsV1['f:spec'] ?? {})]),
    [
      ['a', ['f:ports']],
      ['b', ['f:ports', 'f:type']],
    ],
  );
});

void t.test('all that is there before anybody applies belongs to before-first-apply', async (t) => {
  const old = { object: { metadata: { name: 'web' }, spec: { type: 'NodePort' } }, entries: [] };

  await t.rejects(applied(old, 'a', { type: 'ClusterIP' }), {
    message: 'Apply failed with 1 conflict: conflict with "before-first-apply" using v1: .spec.type',
  });
});

void t.test('trackUpdate() makes the oldest of more than ten updaters one', async (t) => {
  const type = customType({ type: 'object' }, ANY);
  let live: Managed = NEW;
  for (let i = 0; i < 13; i += 1) {
    const object = { ...live.object, [`field${i}`]: i };
    const scope = scopeOf(type, `manager${i}`);
    const writer = { ...scope.writer, time: `2026-01-01T00:00:${10 + i}Z` };
    live = { object, entries: await trackUpdate(live, object, { ...scope, writer }) };
  }

  t.equal(live.entries.length, 10);
  t.match(live.entries[0], {
    manager: 'ancient-changes',
    fieldsV1: { 'f:field0': Empty, 'f:field1': Empty, 'f:field2': Empty, 'f:field3': Empty },
  });
});
