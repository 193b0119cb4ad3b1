/**
 * Holds Bramble's definitions against upstream's: equal in all but descriptions, the wording of CEL rules and versions that are
 * not served; the same verdict on upstream's good and bad examples; and replaceable by upstream's files.
 *
 *   node test/gateway-conformance/definitions.ts <folder of build.sh>
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import t from 'tap';
import type { CustomResourceDefinition } from '../../src/api/custom/definition.ts';
import type { KubeObject } from '../../src/api/objects.ts';
import { isReason } from '../../src/api/status.ts';
import { gatewayDefinitions } from '../../src/ingress/definitions/gateway-definitions.ts';
import { installDefinitions } from '../../src/ingress/definitions/install-definitions.ts';
import { GATEWAY_GROUP, GATEWAY_RESOURCES } from '../../src/ingress/gateway/gateway-objects.ts';
import { startRealCluster } from '../controller/real-cluster.ts';

t.setTimeout(600_000);
const upstream = join(process.argv[2] ?? '', 'gateway-api');
const files = globSync(join(upstream, 'config/crd/standard/*.yaml')).filter((file) => !file.includes('_vap_'));
const objectsIn = (file: string): KubeObject[] =>
  (loadAll(readFileSync(file, 'utf8')) as (KubeObject | null)[]).filter((one) => one !== null);

function essence({ metadata, spec }: CustomResourceDefinition): unknown {
  const { name, labels, annotations } = metadata ?? {};
  const versions = spec.versions.filter(({ served }) => served);
  const isLeftOut = (key: string, value: unknown): boolean =>
    key === 'x-kubernetes-validations' || (key === 'description' && typeof value === 'string');
  return JSON.parse(
    JSON.stringify({ name, labels, annotations, ...spec, versions }, (key, value: unknown) =>
      isLeftOut(key, value) ? undefined : value,
    ),
  );
}

void t.test("the fields, limits and defaults are upstream's", (t) => {
  const own = new Map(gatewayDefinitions().map((one) => [one.metadata?.name, one]));
  t.equal(own.size, files.length);
  for (const theirs of files.flatMap(objectsIn) as CustomResourceDefinition[])
    t.strictSame(
      essence(own.get(theirs.metadata?.name) ?? ({} as CustomResourceDefinition)),
      essence(theirs),
      theirs.spec.names.kind,
    );
  t.end();
});

/** Copies of the value, each with one field or entry left out, doubled, or given the text of another field of that name. */
function* variants(value: unknown, texts: ReadonlyMap<string, ReadonlySet<string>>): Generator {
  if (Array.isArray(value)) {
    yield [...value, value[0]];
    for (const [index, one] of value.entries())
      for (const changed of variants(one, texts)) yield value.with(index, changed);
  } else if (typeof value === 'object' && value !== null)
    for (const [key, one] of Object.entries(value))
      for (const changed of [undefined, ...(typeof one === 'string' ? (texts.get(key) ?? []) : variants(one, texts))])
        yield { ...value, [key]: changed };
}

const TEXTS = new Map(
  Object.entries({
    type: 'Exact PathPrefix RegularExpression URLRewrite RequestRedirect ReplaceFullPath ReplacePrefixMatch Hostname URI',
    value: 'a / /a//b /a/. /a/../b /a%2Fb /a#b /a.b/..c',
    protocol: 'HTTP HTTPS TLS TCP UDP',
    mode: 'Terminate Passthrough',
    service: 'a.b a/b',
    method: 'Get a.b',
    request: '0s 1ms 1h',
  }).map(([key, words]) => [key, new Set(words.split(' '))]),
);

void t.test("upstream's examples, and variants of them, get the verdict of upstream's definitions", async (t) => {
  const { admin, kubectl } = await startRealCluster(t);
  const examples = globSync(join(upstream, '{examples,hack/invalid-examples}/standard/**/*.yaml'))
    .flatMap(objectsIn)
    .filter(({ apiVersion }) => apiVersion?.startsWith(`${GATEWAY_GROUP}/`)) as (KubeObject & { spec: unknown })[];
  const cases = examples.flatMap((one) =>
    [one.spec, ...variants(one.spec, TEXTS)].map((spec) => ({
      ...one,
      metadata: { name: 'x', namespace: 'default' },
      spec,
    })),
  );
  const verdicts = async (): Promise<boolean[]> => {
    await kubectl('wait', '--for=condition=Established', 'crd', '--all');
    const all: boolean[] = [];
    for (const one of cases) {
      const resource = {
        ...GATEWAY_RESOURCES.gateways,
        ...Object.values(GATEWAY_RESOURCES).find(({ kind }) => kind === one.kind),
      };
      const object = { ...one, apiVersion: `${GATEWAY_GROUP}/${resource.version}` };
      const created = admin.create<KubeObject>(resource, object, { dryRun: true });
      all.push(
        await created.then(Boolean, async (error: unknown) =>
          isReason(error, 'Invalid') ? false : created.then(Boolean),
        ),
      );
    }
    return all;
  };
  await installDefinitions(admin, new AbortController().signal);
  const ours = await verdicts();
  await kubectl('apply', '--server-side', ...files.flatMap((file) => ['-f', file]));
  const theirs = await verdicts();
  t.comment(`${cases.length} objects, of which upstream's definitions take ${theirs.filter(Boolean).length}`);
  t.ok(theirs.includes(true) && theirs.includes(false));
  t.same(
    cases
      .filter((_, index) => ours[index] !== theirs[index])
      .map(({ spec }) => JSON.stringify(spec))
      .slice(0, 5),
    [],
  );
});
