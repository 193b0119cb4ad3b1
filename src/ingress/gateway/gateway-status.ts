import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../api/objects.ts';
import type { Problem } from '../plan/route-plan.ts';
import type { ReadPolicy } from './backend-policies.ts';
import { stamped } from './conditions.ts';
import {
  type BackendTlsPolicy,
  type Condition,
  type Fault,
  type Gateway,
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  type GatewayRoute,
  type ListenerSet,
  type ParentReference,
  verdict,
  type Verdict,
} from './gateway-objects.ts';
import type { PlannedGateway, PlannedRoute } from './plan-gateways.ts';

/** The statuses that the specification of Gateway API asks for. @param time now, as RFC 3339 */

/** @param addresses those of the Gateway's Service */
export function gatewayStatus(planned: PlannedGateway, addresses: readonly string[], time: string): object {
  const { gateway, refusal, identity, sets, ports } = planned;
  const listeners = planned.listeners.filter(({ parent }) => parent === gateway);
  const hasWrong = listeners.some((one) => (one.refusal ?? one.conflict) !== undefined);
  const accepted = {
    ...verdict('Accepted', refusal),
    ...(refusal === undefined && hasWrong
      ? { reason: 'ListenersNotValid', message: 'Some listeners cannot be served' }
      : {}),
  };
  const verdicts = [accepted, verdict('Programmed', notProgrammed(planned, addresses))];
  if (gateway.spec.tls?.backend?.clientCertificateRef !== undefined) {
    const { fault } = identity;
    verdicts.push(
      verdict(
        'ResolvedRefs',
        fault?.reason === 'InvalidCertificateRef' ? { ...fault, reason: 'InvalidClientCertificateRef' } : fault,
      ),
    );
  }
  if (planned.listeners.some(({ clientCheck }) => clientCheck?.isOptional))
    verdicts.push({
      type: 'InsecureFrontendValidationMode',
      status: 'True',
      reason: 'ConfigurationChanged',
      message: 'Clients without a valid certificate are let in',
    });
  return {
    addresses: ports.length === 0 ? [] : addresses.map((value) => ({ type: 'IPAddress', value })),
    conditions: stamped(verdicts, gateway.status?.conditions, gateway, time),
    listeners: listenerStatuses(planned, gateway, time),
    attachedListenerSets: sets.filter(({ set }) => setRefusal(planned, set) === undefined).length,
  };
}

/** @param addresses those of the Gateway's Service */
export function listenerSetStatus(
  planned: PlannedGateway,
  set: ListenerSet,
  addresses: readonly string[],
  time: string,
): object {
  const refusal = setRefusal(planned, set);
  const waiting = notProgrammed(planned, addresses) && {
    reason: 'ParentNotProgrammed',
    message: 'The Gateway has no address yet',
  };
  return {
    conditions: stamped(
      [verdict('Accepted', refusal), verdict('Programmed', refusal ?? waiting)],
      set.status?.conditions,
      set,
      time,
    ),
    listeners: listenerStatuses(planned, set, time),
  };
}

/** Entries of other controllers stay. @param refused the engine's refusal of the route, if any */
export function routeStatus(
  route: GatewayRoute,
  planned: PlannedRoute | undefined,
  refused: Problem | undefined,
  time: string,
): object {
  const own = (planned?.parents ?? []).map(({ parentRef, refusal }) => {
    const { unresolved, unsupported, matches = [], guards } = planned ?? {};
    const isUseless = guards?.isClosed === true || matches.every(({ isBroken }) => isBroken);
    const byEngine = refused === undefined ? undefined : { reason: 'UnsupportedValue', message: refused.message };
    const fault = refusal ?? byEngine ?? (isUseless ? unsupported : undefined);
    const partly: Verdict[] =
      fault === undefined && unsupported !== undefined
        ? [{ type: 'PartiallyInvalid', status: 'True', ...unsupported }]
        : [];
    return {
      reference: parentRef,
      verdicts: [verdict('Accepted', fault), verdict('ResolvedRefs', unresolved), ...partly],
    };
  });
  return { parents: merged(route.status?.parents ?? [], own, { field: 'parentRef', object: route, time }) };
}

const ANCESTORS_MAX = 16;

/** Has an entry for each Gateway whose routes lead to the policy's target. Entries of other controllers stay. */
export function policyStatus(
  policy: BackendTlsPolicy,
  uses: readonly { readonly gateway: Gateway; readonly read: ReadPolicy }[],
  time: string,
): object {
  const before = policy.status?.ancestors ?? [];
  const room = ANCESTORS_MAX - before.filter(({ controllerName }) => controllerName !== GATEWAY_CONTROLLER).length;
  const own = uses.slice(0, room).map(({ gateway: { metadata }, read }) => ({
    reference: {
      group: GATEWAY_GROUP,
      kind: 'Gateway',
      namespace: metadata?.namespace ?? '',
      name: metadata?.name ?? '',
    },
    verdicts: [verdict('Accepted', read.refusal), verdict('ResolvedRefs', read.unresolved)],
  }));
  return { ancestors: merged(before, own, { field: 'ancestorRef', object: policy, time }) };
}

function notProgrammed({ gateway, ports, service }: PlannedGateway, addresses: readonly string[]): Fault | undefined {
  const wanted = gateway.spec.addresses ?? [];
  const message = `"kubectl -n kube-system describe service ${service}" says why it has no such address`;
  if (ports.length === 0) return { reason: 'Invalid', message: 'No listener is served' };
  if (wanted.length > 1)
    return { reason: 'AddressNotUsable', message: 'A Gateway can have one address: only the first is asked for' };
  if (wanted.some(({ value }) => value !== undefined && !addresses.includes(value)))
    return { reason: 'AddressNotUsable', message };
  return addresses.length === 0 ? { reason: 'AddressNotAssigned', message } : undefined;
}

function setRefusal({ refusal, sets, listeners }: PlannedGateway, set: ListenerSet): Fault | undefined {
  if (!sets.some((one) => one.set === set && one.isAllowed))
    return { reason: 'NotAllowed', message: "The Gateway's allowedListeners leave this namespace out" };
  if (!listeners.some(({ parent, isServed }) => parent === set && isServed))
    return { reason: 'ListenersNotValid', message: 'No listener can be served' };
  return refusal && { reason: 'ParentNotAccepted', message: refusal.message };
}

function listenerStatuses(
  { listeners, attachments, ports }: PlannedGateway,
  parent: Gateway | ListenerSet,
  time: string,
): object[] {
  return listeners
    .filter((one) => one.parent === parent)
    .map((one) => {
      const { name } = one.listener;
      const isServed = one.isServed && ports.some((port) => port.listeners.includes(one));
      const verdicts: Verdict[] = [
        verdict('Accepted', one.refusal ?? one.conflict),
        verdict('ResolvedRefs', one.unresolved),
        verdict(
          'Programmed',
          isServed ? undefined : (one.conflict ?? { reason: 'Invalid', message: 'The listener is not served' }),
        ),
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
          parent.status?.listeners?.find((old) => old.name === name)?.conditions,
          parent,
          time,
        ),
      };
    });
}

interface Entry {
  readonly parentRef?: ParentReference;
  readonly ancestorRef?: ParentReference;
  readonly controllerName: string;
  readonly conditions?: readonly Condition[];
}

/** Our entries keep their place: two controllers that each moved theirs to the end would write for ever. */
function merged(
  before: readonly Entry[],
  own: readonly { readonly reference: ParentReference; readonly verdicts: readonly Verdict[] }[],
  { field, object, time }: { field: 'parentRef' | 'ancestorRef'; object: KubeObject; time: string },
): Entry[] {
  const isOurs = ({ controllerName }: Entry): boolean => controllerName === GATEWAY_CONTROLLER;
  const entries = own.map(({ reference, verdicts }) => {
    const old = before.find((one) => isOurs(one) && isDeepStrictEqual(one[field], reference));
    return {
      [field]: reference,
      controllerName: GATEWAY_CONTROLLER,
      conditions: stamped(verdicts, old?.conditions, object, time),
    };
  });
  const [place, others] = [before.findIndex(isOurs), before.filter((one) => !isOurs(one))];
  return others.toSpliced(place < 0 ? others.length : place, 0, ...entries);
}
