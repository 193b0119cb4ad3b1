import { stamped } from './conditions.ts';
import { type GatewayClass, verdict } from './gateway-objects.ts';

/** The conformance suite runs the tests of these features. The specification wants them in ascending order. */
const FEATURES = `
  BackendTLSPolicy GRPCRoute GRPCRouteNamedRouteRule Gateway GatewayAddressEmpty GatewayBackendClientCertificate
  GatewayFrontendClientCertificateValidation GatewayFrontendClientCertificateValidationInsecureFallback
  GatewayHTTPListenerIsolation GatewayHTTPSListenerDetectMisdirectedRequests GatewayPort8080 GatewayStaticAddresses HTTPRoute
  HTTPRoute303RedirectStatusCode HTTPRoute307RedirectStatusCode HTTPRoute308RedirectStatusCode HTTPRouteBackendProtocolH2C
  HTTPRouteBackendProtocolWebSocket HTTPRouteBackendRequestHeaderModification HTTPRouteBackendTimeout HTTPRouteCORS
  HTTPRouteDestinationPortMatching HTTPRouteHostRewrite HTTPRouteMethodMatching HTTPRouteNamedRouteRule HTTPRouteParentRefPort
  HTTPRoutePathRedirect HTTPRoutePathRewrite HTTPRoutePortRedirect HTTPRouteQueryParamMatching HTTPRouteRequestTimeout
  HTTPRouteResponseHeaderModification HTTPRouteSchemeRedirect ListenerSet ReferenceGrant TCPRoute TLSRoute TLSRouteModeMixed
  TLSRouteModeTerminate UDPRoute`;

/** The status of a class that names this controller. @param time now, as RFC 3339 */
export function classStatus(object: GatewayClass, time: string): object {
  const fault = object.spec.parametersRef && {
    reason: 'InvalidParameters',
    message: 'This controller takes no parameters',
  };
  return {
    conditions: stamped([verdict('Accepted', fault)], object.status?.conditions, object, time),
    supportedFeatures: FEATURES.trim()
      .split(/\s+/)
      .map((name) => ({ name })),
  };
}
