import { field, map, message, repeated } from '../../protobuf/protobuf.ts';

/** Messages by which a kubelet asks drivers for devices (k8s.io/kubelet pkg/apis/dra/v1): only the fields we use. */

/** Names a ResourceClaim. */
export interface WireClaim {
  namespace: string;
  uid: string;
  name: string;
}

/** A device that is ready to be used. */
export interface WireDevice {
  /** The requests of the claim that it is for; none: for all. */
  requestNames: string[];
  /** Names of the Container Device Interface, as `vendor.com/gpu=gpu0`. */
  cdiDeviceIds: string[];
}

const claim = message<WireClaim>('Claim', {
  namespace: field(1, 'string'),
  uid: field(2, 'string'),
  name: field(3, 'string'),
});

/** What both calls send. */
export const claimsRequest = message<{ claims: WireClaim[] }>('NodePrepareResourcesRequest', {
  claims: repeated(1, claim),
});

const device = message<WireDevice>('Device', {
  requestNames: repeated(1, 'string'),
  cdiDeviceIds: repeated(4, 'string'),
});

const prepared = message<{ devices: WireDevice[]; error: string }>('NodePrepareResourceResponse', {
  devices: repeated(1, device),
  error: field(2, 'string'),
});

/** By the claim's uid. */
export const prepareResponse = message<{ claims: Record<string, { devices: WireDevice[]; error: string }> }>(
  'NodePrepareResourcesResponse',
  { claims: map(1, 'string', prepared) },
);

const unprepared = message<{ error: string }>('NodeUnprepareResourceResponse', { error: field(1, 'string') });

/** By the claim's uid. */
export const unprepareResponse = message<{ claims: Record<string, { error: string }> }>(
  'NodeUnprepareResourcesResponse',
  { claims: map(1, 'string', unprepared) },
);
