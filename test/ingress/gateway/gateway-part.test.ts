import t from 'tap';
import type { CustomResourceDefinition } from '../../../src/api/custom/definition.ts';
import { LOCAL_NAMES } from '../../../src/api/load-balancer.ts';
import type { Service } from '../../../src/api/objects.ts';
import { customResourceDefinitions, endpointSlices, services } from '../../../src/client/resources.ts';
import {
  GATEWAY_CONTROLLER,
  GATEWAY_RESOURCES,
  GATEWAY_VERSION,
} from '../../../src/ingress/gateway/gateway-objects.ts';
import { until } from '../../controller/real-cluster.ts';
import { skip } from '../rig/programs.ts';
import { startPart } from '../rig/running-part.ts';
import { gateway, HTTP, route } from './objects.ts';

const { classes, gateways, httpRoutes } = GATEWAY_RESOURCES;

void t.test(
  'runIngress() serves Gateways once their definitions are installed, and cleans up behind them',
  { skip },
  async (t) => {
    const { rig, client, answers } = await startPart(t, () => new Date(Date.now() - 3_600_000));
    await until(() =>
      client.calls.some(({ verb, plural }) => verb === 'watch' && plural === 'customresourcedefinitions'),
    );
    // GRPCRoute and ReferenceGrant stay undefined: what is there is served all the same.
    for (const { group, plural, version } of [classes, gateways, httpRoutes]) {
      const definition = {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: `${plural}.${group}` },
        spec: { group, versions: [{ name: version, served: true }] },
        status: { conditions: [{ type: 'Established', status: 'True' }] },
      };
      client.seed(customResourceDefinitions, definition as unknown as CustomResourceDefinition);
    }
    await client.create(classes, {
      apiVersion: GATEWAY_VERSION,
      kind: 'GatewayClass',
      metadata: { name: 'bramble' },
      spec: { controllerName: GATEWAY_CONTROLLER },
    });
    await until(async () => (await client.get(classes, '', 'bramble')).status?.conditions?.[0]?.status === 'True');
    t.notOk(
      client.calls.some(({ plural }) => plural === 'secrets'),
      'nothing more runs before there is a Gateway',
    );

    client.seed(gateways, gateway('door', [HTTP]), gateway('envoy', [HTTP], { gatewayClassName: 'another' }));
    client.seed(
      httpRoutes,
      route('tv', {
        hostnames: ['tv.local'],
        rules: [{ backendRefs: [{ name: 'a', port: rig.services[0]?.spec?.ports?.[0]?.port ?? 0 }] }],
      }),
    );
    const own = async (): Promise<readonly Service[]> =>
      (await client.list(services, { namespace: 'kube-system' })).items;
    await until(async () => (await client.list(endpointSlices)).items.length > 0);
    const [service, ...more] = await own();
    t.same([service?.metadata?.annotations?.[LOCAL_NAMES], more], ['tv.local', []]);
    await answers('a /', 'tv.local', { port: Number(service?.spec?.ports?.[0]?.targetPort) });
    const status = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } };
    const key = { namespace: 'kube-system', name: service?.metadata?.name ?? '' };
    await client.patch(services, key, { type: 'merge', body: { status } }, { subresource: 'status' });
    await until(
      async () =>
        (await client.get(gateways, 'home', 'door')).status?.conditions?.every((one) => one.status === 'True') === true,
    );
    t.has((await client.get(httpRoutes, 'home', 'tv')).status, {
      parents: [{ controllerName: GATEWAY_CONTROLLER, conditions: [{ type: 'Accepted', status: 'True' }] }],
    });
    t.equal(
      (await client.get(gateways, 'home', 'envoy')).status?.conditions,
      undefined,
      "another controller's Gateway is left alone",
    );

    await client.delete(gateways, { namespace: 'home', name: 'door' });
    await until(async () => (await own()).length === 0);
    t.same(
      [
        (await client.list(endpointSlices)).items,
        (await client.get(httpRoutes, 'home', 'tv')).status?.parents,
        rig.engine.hasSaved,
      ],
      [[], [], false],
    );
  },
);
