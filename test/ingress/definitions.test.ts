import t from 'tap';
import { customResourceDefinitions as definitions } from '../../src/client/resources.ts';
import { gatewayDefinitions } from '../../src/ingress/definitions/gateway-definitions.ts';
import { installDefinitions } from '../../src/ingress/definitions/install-definitions.ts';
import { startTestCluster } from '../apiserver/test-cluster.ts';
import { clientAs, until } from '../controller/real-cluster.ts';

t.setTimeout(300_000);

void t.test(
  "installDefinitions() installs and upgrades its own definitions, and leaves anybody else's alone",
  async (t) => {
    const api = await startTestCluster();
    const [admin, board] = [
      clientAs(api, api.admin),
      clientAs(api, await api.issueClient('c1', ['system:bramble:control-boards'])),
    ];
    t.teardown(async () => {
      for (const client of [admin, board]) client.close();
      await api.close();
    });
    const install = async (): Promise<void> => installDefinitions(board, new AbortController().signal);
    const generations = async (): Promise<string> =>
      (await admin.list(definitions)).items.map(({ metadata }) => metadata?.generation).join('');
    await until(async () => board.list(definitions).then(Boolean, () => false));
    await install();
    await install();
    t.equal(await generations(), '1111111111');

    const key = { namespace: '', name: 'gateways.gateway.networking.k8s.io' };
    const older = {
      metadata: { annotations: { 'bramble/definition': '0/2' } },
      spec: { names: { shortNames: ['old'] } },
    };
    await admin.patch(definitions, key, { type: 'merge', body: older });
    await install();
    const { metadata, spec } = await admin.get(definitions, '', key.name);
    t.same(
      [spec.names.shortNames, metadata?.annotations?.['bramble/definition']],
      [['gtw'], '1/3'],
      "an older Bramble's is upgraded",
    );

    const own = gatewayDefinitions().find((one) => one.metadata?.name === key.name);
    const theirs = { ...own, spec: { ...own?.spec, versions: own?.spec.versions.slice(0, 1) } };
    await api.kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(theirs));
    await api.kubectl(['delete', 'crd', 'udproutes.gateway.networking.k8s.io']);
    await install();
    t.equal(await generations(), '114111111', 'an apply meets no conflict, and from then on nothing is written');
  },
);
