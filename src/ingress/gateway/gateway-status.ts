import type { KubeObject } from '../../api/objects.ts';
import type { Problem } from '../plan/route-plan.ts';
import {
  type Condition,
  type Fault,
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  type GatewayClass,
  type GatewayRoute,
  verdict,
  type Verdict,
} from './gateway-objects.ts';
import type { PlannedGateway, PlannedRoute } from './plan-gateways.ts';

/** The statuses that the specification of Gateway API asks for. @param time now, as RFC 3339 */

export function classStatus(object: GatewayClass, time: string): object {
  const fault =
    object.spec.parametersRef === undefined
      ? undefined
      : { reason: 'InvalidParameters', message: 'This controller takes no parameters' };
  return { conditions: stamped([verdict('Accepted', fault)], object.status?.conditions, object, time) };
}

/** @param addresses those of the Gateway's Service */
export function gatewayStatus(planned: PlannedGateway, addresses: readonly string[], time: string): object {
  const { gateway, refusal, listeners, attachments, frontends, service } = planned;
  const hasWrong = listeners.some((one) => (one.refusal ?? one.conflict) !== undefined);
  const accepted = {
    ...verdict('Accepted', refusal),
    ...(refusal === undefined && hasWrong
      ? { reason: 'ListenersNotValid', message: 'Some listeners cannot be served' }
      : {}),
  };
  const wanted = gateway.spec.addresses?.[0]?.value;
  const why = `"kubectl -n kube-system describe service ${service}" says why it has no such address`;
  const faults = [
    frontends.length === 0 && { reason: 'Invalid', message: 'No listener is served' },
    wanted !== undefined && !addresses.includes(wanted) && { reason: 'AddressNotUsable', message: why },
    addresses.length === 0 && { reason: 'AddressNotAssigned', message: why },
  ];
  return {
    addresses: frontends.length === 0 ? [] : addresses.map((value) => ({ type: 'IPAddress', value })),
    conditions: stamped(
      [
        accepted,
        verdict(
          'Programmed',
          faults.find((one) => one !== false),
        ),
      ],
      gateway.status?.conditions,
      gateway,
      time,
    ),
    listeners: listeners.map((one) => {
      const { name, port } = one.listener;
      const isServed = one.isServed && frontends.some(({ ports }) => ports[0]?.publicPort === port);
      const verdicts: Verdict[] = [
        verdict('Accepted', one.refusal ?? one.conflict),
        verdict('ResolvedRefs', one.unresolved),
        verdict('Programmed', isServed ? undefined : { reason: 'Invalid', message: 'The listener is not served' }),
        {
          type: 'Conflicted',
          status: one.conflict === undefined ? 'False' : 'True',
          reason: 'NoConflicts',
          message: '',
          ...one.conflict,
        },
      ];
      return {
        name,
        supportedKinds: one.kinds.map((kind) => ({ group: GATEWAY_GROUP, kind })),
        attachedRoutes: attachments.filter(({ listener }) => listener === one).length,
        conditions: stamped(
          verdicts,
          gateway.status?.listeners?.find((old) => old.name === name)?.conditions,
          gateway,
          time,
        ),
      };
    }),
  };
}

/** Entries of other controllers stay. @param refused the engine's refusal of the route, if any */
export function routeStatus(
  route: GatewayRoute,
  planned: PlannedRoute | undefined,
  refused: Problem | undefined,
  time: string,
): object {
  const before = route.status?.parents ?? [];
  const own = (planned?.parents ?? []).map(({ parentRef, refusal }) => {
    const { unresolved, unsupported, matches = [], guards } = planned ?? {};
    const isUseless = guards?.isClosed === true || matches.every(({ isBroken }) => isBroken);
    const byEngine: Fault | undefined =
      refused === undefined ? undefined : { reason: 'UnsupportedValue', message: refused.message };
    const fault = refusal ?? byEngine ?? (isUseless ? unsupported : undefined);
    const partly: Verdict[] =
      fault === undefined && unsupported !== undefined
        ? [{ type: 'PartiallyInvalid', status: 'True', ...unsupported }]
        : [];
    const old = before.find(
      (one) => one.controllerName === GATEWAY_CONTROLLER && JSON.stringify(one.parentRef) === JSON.stringify(parentRef),
    );
    const conditions = stamped(
      [verdict('Accepted', fault), verdict('ResolvedRefs', unresolved), ...partly],
      old?.conditions,
      route,
      time,
    );
    return { parentRef, controllerName: GATEWAY_CONTROLLER, conditions };
  });
  // Ours keep their place: two controllers that each moved theirs to the end would write for ever.
  const place = before.findIndex(({ controllerName }) => controllerName === GATEWAY_CONTROLLER);
  const others = before.filter(({ controllerName }) => controllerName !== GATEWAY_CONTROLLER);
  return { parents: others.toSpliced(place < 0 ? others.length : place, 0, ...own) };
}

/** A condition keeps its time for as long as its status is the same. */
function stamped(
  verdicts: readonly Verdict[],
  before: readonly Condition[] = [],
  { metadata }: KubeObject,
  time: string,
): Condition[] {
  return verdicts.map((one) => {
    const old = before.find(({ type, status }) => type === one.type && status === one.status);
    return {
      ...one,
      observedGeneration: metadata?.generation ?? 0,
      lastTransitionTime: old?.lastTransitionTime ?? time,
    };
  });
}
