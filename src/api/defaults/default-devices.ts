import type { DeviceSubRequest, ResourceClaim, ResourceClaimTemplate } from '../objects.ts';

/** Fills in a ResourceClaim (pkg/apis/resource/v1/defaults.go). */
export function defaultResourceClaim(claim: ResourceClaim): void {
  claim.status ??= {};
  defaultRequests(claim.spec);
}

/** Fills in a template of ResourceClaims. */
export function defaultResourceClaimTemplate({ spec }: ResourceClaimTemplate): void {
  if (spec === undefined) return;
  // Upstream's field has no omitempty.
  spec.metadata ??= {};
  defaultRequests(spec.spec);
}

function defaultRequests(spec: ResourceClaim['spec'] | undefined): void {
  for (const { exactly, firstAvailable = [] } of spec?.devices?.requests ?? [])
    for (const request of [...(exactly === undefined ? [] : [exactly]), ...firstAvailable]) defaultRequest(request);
}

function defaultRequest(request: Pick<DeviceSubRequest, 'allocationMode' | 'count' | 'tolerations'>): void {
  for (const toleration of request.tolerations ?? []) toleration.operator ||= 'Equal';
  request.allocationMode ||= 'ExactCount';
  if (request.allocationMode === 'ExactCount') request.count ||= 1;
}
