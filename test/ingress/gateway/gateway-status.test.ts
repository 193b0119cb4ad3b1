import t from 'tap';
import type { Condition, Gateway, GatewayRoute, Listener } from '../../../src/ingress/gateway/gateway-objects.ts';
import { gatewayStatus, routeStatus } from '../../../src/ingress/gateway/gateway-status.ts';
import { planGateways } from '../../../src/ingress/gateway/plan-gateways.ts';
import { metadataOf, service, viewOf } from '../rig/objects.ts';
import { gateway, grant, HTTP, objectsOf, route } from './objects.ts';

/** The expectations are those of Gateway API's conformance tests, 1.6, named in each row. */

const cluster = viewOf(
  ['home', 'other'].flatMap((namespace) =>
    ['a', 'b'].map((name) => service(name, { clusterIP: '10.96.0.5', ports: [{ port: 80 }] }, namespace)),
  ),
);
/** The conditions that report a fault, as `Type:Reason`. */
const faults = (conditions: readonly Condition[] = []): string[] =>
  conditions
    .filter(({ type, reason }) => reason !== type && reason !== 'NoConflicts')
    .map(({ type, reason }) => `${type}:${reason}`);
const https = (reference: object): Listener => ({
  name: 'https',
  port: 443,
  protocol: 'HTTPS',
  tls: { certificateRefs: [{ name: 'none', ...reference }] },
});

function statusOf(
  one: Gateway,
  routes: readonly GatewayRoute[] = [],
  addresses = ['192.0.2.1'],
): NonNullable<Gateway['status']> {
  const [planned] = planGateways(objectsOf([one], routes), cluster).gateways;
  return planned === undefined ? {} : gatewayStatus(planned, addresses, 'now');
}

void t.test('gatewayStatus() names what is wrong with a listener', (t) => {
  const rows: readonly (readonly [string, Listener, readonly string[]])[] = [
    [
      'GatewayInvalidListenersUnsupportedProtocol',
      { name: 'x', port: 1, protocol: 'INVALID' },
      ['Accepted:UnsupportedProtocol', 'Programmed:Invalid'],
    ],
    [
      'GatewayInvalidRouteKind',
      { ...HTTP, name: 'x', port: 81, allowedRoutes: { kinds: [{ kind: 'InvalidRoute' }] } },
      ['ResolvedRefs:InvalidRouteKinds'],
    ],
    ['GatewayInvalidTLSConfiguration', https({}), ['ResolvedRefs:InvalidCertificateRef', 'Programmed:Invalid']],
    [
      'GatewayInvalidTLSConfiguration',
      https({ kind: 'WrongKind' }),
      ['ResolvedRefs:InvalidCertificateRef', 'Programmed:Invalid'],
    ],
    [
      'GatewaySecretMissingReferenceGrant',
      https({ namespace: 'other' }),
      ['ResolvedRefs:RefNotPermitted', 'Programmed:Invalid'],
    ],
    [
      'two protocols on a port',
      { name: 'x', port: 80, protocol: 'HTTPS' },
      ['Accepted:ProtocolConflict', 'Programmed:ProtocolConflict', 'Conflicted:ProtocolConflict'],
    ],
  ];
  for (const [name, listener, wanted] of rows)
    t.same(faults(statusOf(gateway('door', [listener, HTTP])).listeners?.[0]?.conditions), wanted, name);
  t.end();
});

void t.test('gatewayStatus() says whether the Gateway is accepted and has its address', (t) => {
  const of = (one: Gateway, addresses?: string[]): string[] => faults(statusOf(one, [], addresses).conditions);
  t.same(of(gateway('door', [HTTP])), []);
  t.same(of(gateway('door', [HTTP]), []), ['Programmed:AddressNotAssigned']);
  t.same(of(gateway('door', [HTTP], { addresses: [{ value: '192.0.2.9' }] })), ['Programmed:AddressNotUsable']);
  t.same(of(gateway('door', [HTTP], { addresses: [{ type: 'Hostname', value: 'x' }] })), [
    'Accepted:UnsupportedAddress',
    'Programmed:Invalid',
  ]);
  t.same(of(gateway('door', [HTTP], { infrastructure: { parametersRef: { name: 'x' } } })), [
    'Accepted:InvalidParameters',
    'Programmed:Invalid',
  ]);
  const validation = { caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'gone' }] };
  const guarded = gateway('door', [{ name: 'https', port: 443, protocol: 'HTTPS' }], {
    tls: { frontend: { default: { validation } } },
  });
  t.same(
    of(guarded),
    ['Accepted:ListenersNotValid', 'Programmed:Invalid'],
    'clients cannot be checked without their authority',
  );
  const twice = route('twice', { parentRefs: [{ name: 'door' }, { name: 'door', sectionName: 'http' }] });
  t.has(statusOf(gateway('door', [HTTP]), [twice, route('foreign', {}, { namespace: 'other' })]).listeners?.[0], {
    attachedRoutes: 1,
  });
  t.end();
});

void t.test("a ListenerSet's listener that loses to the Gateway harms no other", (t) => {
  const door = gateway('door', [HTTP], { allowedListeners: { namespaces: { from: 'Same' } } });
  const listeners = [
    { ...HTTP, hostname: 'a.test' },
    { name: 'tcp', port: 80, protocol: 'TCP' },
  ];
  const listenerSets = [
    { kind: 'ListenerSet', metadata: metadataOf('home', 'more'), spec: { parentRef: { name: 'door' }, listeners } },
  ];
  const [planned] = planGateways({ ...objectsOf([door], []), listenerSets }, cluster).gateways;
  t.same(
    planned?.listeners.map(({ conflict }) => conflict?.reason ?? 'none'),
    ['none', 'none', 'ProtocolConflict'],
  );
  t.end();
});

void t.test('routeStatus() names why a route is not accepted, and what it cannot reach', (t) => {
  const to = (reference: object): GatewayRoute['spec'] => ({
    rules: [{ backendRefs: [{ name: 'a', port: 80, ...reference }] }],
  });
  const mirror = { filters: [{ type: 'RequestMirror' }] };
  const rows: readonly (readonly [string, GatewayRoute, readonly string[]])[] = [
    ['HTTPRouteSimpleSameNamespace', route('r', to({})), []],
    ['HTTPRouteReferenceGrant', route('r', to({ namespace: 'other' })), []],
    [
      'HTTPRouteInvalidReferenceGrant',
      route('r', to({ namespace: 'other', name: 'b' })),
      ['ResolvedRefs:RefNotPermitted'],
    ],
    [
      'a grant is for one kind',
      route('r', to({ namespace: 'other' }), { kind: 'GRPCRoute' }),
      ['ResolvedRefs:RefNotPermitted'],
    ],
    ['HTTPRouteInvalidNonExistentBackendRef', route('r', to({ name: 'gone' })), ['ResolvedRefs:BackendNotFound']],
    ['HTTPRouteInvalidBackendRefUnknownKind', route('r', to({ kind: 'Bucket' })), ['ResolvedRefs:InvalidKind']],
    [
      'HTTPRouteInvalidCrossNamespaceParentRef',
      route('r', to({}), { namespace: 'other' }),
      ['Accepted:NotAllowedByListeners'],
    ],
    [
      'HTTPRouteInvalidParentRefNotMatchingSectionName',
      route('r', { parentRefs: [{ name: 'door', sectionName: 'x' }] }),
      ['Accepted:NoMatchingParent'],
    ],
    [
      'HTTPRouteInvalidParentRefNotMatchingListenerPort',
      route('r', { parentRefs: [{ name: 'door', port: 81 }] }),
      ['Accepted:NoMatchingParent'],
    ],
    [
      'HTTPRouteHostnameIntersection',
      route('r', { hostnames: ['home.test'] }),
      ['Accepted:NoMatchingListenerHostname'],
    ],
    ['one rule cannot be followed', route('r', { rules: [{}, mirror] }), ['PartiallyInvalid:UnsupportedValue']],
    ['none can', route('r', { rules: [mirror] }), ['Accepted:UnsupportedValue']],
  ];
  const door = gateway('door', [{ ...HTTP, hostname: '*.home.test' }]);
  const statusOfRoute = (one: GatewayRoute, time = 'now'): NonNullable<GatewayRoute['status']> =>
    routeStatus(
      one,
      planGateways(objectsOf([door], [one], [grant('HTTPRoute', 'Service', 'a')]), cluster).attached[0],
      undefined,
      time,
    );
  for (const [name, one, wanted] of rows)
    t.same(
      statusOfRoute(one).parents?.map(({ conditions }) => faults(conditions)),
      [wanted],
      name,
    );

  const plain = route('r', to({}));
  const status = {
    parents: [
      ...(statusOfRoute(plain).parents ?? []),
      { parentRef: { name: 'envoy' }, controllerName: 'example.org/other' },
    ],
  };
  t.same(statusOfRoute({ ...plain, status }, 'later'), status, "times and another controller's entries stay");
  t.same(
    statusOfRoute({ ...plain, status, spec: { parentRefs: [] } }).parents,
    status.parents.slice(1),
    'ours goes with the reference',
  );
  t.end();
});
