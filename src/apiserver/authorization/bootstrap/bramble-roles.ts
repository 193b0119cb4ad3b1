import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../../../api/objects.ts';
import { CONTROLLER_MANAGER_RULES } from './controller-roles.ts';
import {
  aggregateTo,
  allow,
  binding,
  clusterBinding,
  clusterRole,
  EVENTS,
  group,
  lockRules,
  role,
  user,
} from './policy.ts';

/** Groups that bootstrap tokens give: of kubeadm's default token, and of Bramble's two. */
const TOKEN_GROUPS = [
  group('system:bootstrappers:kubeadm:default-node-token'),
  group('system:bootstrappers:bramble:worker'),
  group('system:bootstrappers:bramble:control'),
];
const CONTROL_TOKENS = [group('system:bootstrappers:bramble:control')];
const CONTROL_BOARDS = [group('system:bramble:control-boards')];
const GATEWAY = 'gateway.networking.k8s.io';
const GATEWAY_ROUTES = 'grpcroutes httproutes tcproutes tlsroutes udproutes';
const GATEWAY_KINDS = `backendtlspolicies gatewayclasses gateways listenersets referencegrants ${GATEWAY_ROUTES}`.split(
  ' ',
);
const CERTIFICATES = 'system:certificates.k8s.io:certificatesigningrequests';

/**
 * What Bramble has beyond upstream. The agent is kubelet, proxy, network and DNS in one process with the node's
 * identity, so nodes may follow Services and their endpoints, which upstream gives to kube-proxy and CoreDNS.
 */
export const BRAMBLE_ROLES: readonly ClusterRole[] = [
  clusterRole('bramble:agent', [
    allow('get list watch', 'core', 'endpoints namespaces nodes services'),
    allow('get list watch', 'discovery.k8s.io', 'endpointslices'),
    // As the agents of other pod networks: a policy's peers are pods of any board.
    allow('list watch', 'core', 'pods'),
    allow('get list watch', 'networking.k8s.io', 'networkpolicies servicecidrs'),
    allow('get', 'k8s.cni.cncf.io', 'network-attachment-definitions'),
  ]),
  // metrics-server's own manifests bring the same under another name.
  clusterRole('bramble:metrics-reader', [allow('get list', 'metrics.k8s.io', 'nodes pods')], {
    ...aggregateTo('view'),
    ...aggregateTo('edit'),
    ...aggregateTo('admin'),
  }),
  // Bound to nobody. Whoever has it is root on every board (board/maintenance/).
  clusterRole('bramble:upgrade', [allow('list', 'core', 'nodes'), allow('create get', 'core', 'nodes/upgrade')]),
  clusterRole('bramble:controller-manager', CONTROLLER_MANAGER_RULES),
  // A root shell on a board. Administrators have it by their wildcard; the API server needs it towards kubelets.
  clusterRole('bramble:console', [allow('create get', 'core', 'nodes/console')]),
  clusterRole('bramble:page', [
    allow('list watch', 'core', 'events nodes pods'),
    allow('get', 'core', 'nodes/proxy'),
    allow('create', 'authentication.k8s.io', 'tokenreviews'),
    allow('create', 'authorization.k8s.io', 'subjectaccessreviews'),
  ]),
  // All that the page shows, without logs.
  clusterRole('bramble:family', [
    allow('list watch', 'core', 'events nodes persistentvolumeclaims persistentvolumes pods services'),
    allow('list watch', 'apps', 'daemonsets deployments statefulsets'),
    allow('list watch', 'batch', 'cronjobs'),
    allow('list watch', 'coordination.k8s.io', 'leases'),
    allow('list watch', 'networking.k8s.io', 'ingresses'),
  ]),
  clusterRole('bramble:ingress', [
    allow('get list watch', 'networking.k8s.io', 'ingresses ingressclasses'),
    allow('update', 'networking.k8s.io', 'ingresses/status'),
    allow('create get list watch', 'apiextensions.k8s.io', 'customresourcedefinitions'),
    allow(
      'patch update',
      'apiextensions.k8s.io',
      'customresourcedefinitions',
      GATEWAY_KINDS.map((plural) => `${plural}.${GATEWAY}`),
    ),
    allow('list watch', GATEWAY, GATEWAY_KINDS.join(' ')),
    allow('update', GATEWAY, GATEWAY_KINDS.map((plural) => `${plural}/status`).join(' ')),
    // ConfigMaps hold the authorities that clients and backends are checked against.
    allow('list watch', 'core', 'configmaps namespaces'),
    allow('get list watch', 'core', 'nodes secrets services'),
    // Certificates of public authorities, where Ingresses want them.
    allow('create update', 'core', 'secrets'),
    allow('get list watch', 'discovery.k8s.io', 'endpointslices'),
    EVENTS,
  ]),
];

export const BRAMBLE_BINDINGS: readonly ClusterRoleBinding[] = [
  clusterBinding('bramble:agent', [group('system:nodes')]),
  clusterBinding('bramble:controller-manager', [user('system:kube-controller-manager')]),
  clusterBinding('bramble:console', [user('kube-apiserver-kubelet-client')]),
  clusterBinding('bramble:page', CONTROL_BOARDS),
  clusterBinding('bramble:family', [group('bramble:family')]),
  clusterBinding('bramble:ingress', CONTROL_BOARDS),
  // The API server towards kubelets (kubeadm binds the same user since 1.36; before, its certificate was an administrator's).
  clusterBinding('bramble:kubelet-api-admin', [user('kube-apiserver-kubelet-client')], 'system:kubelet-api-admin'),
  clusterBinding('bramble:kubelet-bootstrap', TOKEN_GROUPS, 'system:node-bootstrapper'),
  clusterBinding('bramble:node-autoapprove-bootstrap', TOKEN_GROUPS, `${CERTIFICATES}:nodeclient`),
  clusterBinding(
    'bramble:node-autoapprove-certificate-rotation',
    [group('system:nodes')],
    `${CERTIFICATES}:selfnodeclient`,
  ),
];

export const BRAMBLE_NAMESPACED_ROLES: readonly Role[] = [
  // NodeRestriction holds a node to the slice of its own name.
  role('kube-system', 'bramble:agent-dns', [
    allow('create delete get patch update', 'discovery.k8s.io', 'endpointslices'),
  ]),
  role('kube-system', 'bramble:agent-settings', [allow('get list watch', 'core', 'configmaps', ['bramble-network'])]),
  role('kube-system', 'bramble:control-keys', [allow('get', 'core', 'secrets', ['bramble-control-keys'])]),
  role('kube-system', 'bramble:ingress', [
    // One Service for all Ingresses, and one for each Gateway.
    allow('create delete patch update', 'core', 'services'),
    allow('create delete update', 'discovery.k8s.io', 'endpointslices'),
    ...lockRules('bramble-acme'),
  ]),
  role('kube-system', 'bramble:page', [allow('create delete get list update', 'core', 'secrets')]),
  role('kube-system', 'bramble:floating-address', lockRules('bramble-api-address')),
  role('kube-public', 'bramble:cluster-info', [allow('get', 'core', 'configmaps', ['cluster-info'])]),
];

export const BRAMBLE_NAMESPACED_BINDINGS: readonly RoleBinding[] = [
  binding('kube-system', 'bramble:agent-dns', [group('system:nodes')]),
  binding('kube-system', 'bramble:agent-settings', [group('system:nodes'), ...CONTROL_BOARDS]),
  binding('kube-system', 'bramble:control-keys', CONTROL_TOKENS),
  binding('kube-system', 'bramble:ingress', CONTROL_BOARDS),
  binding('kube-system', 'bramble:page', CONTROL_BOARDS),
  binding('kube-system', 'bramble:floating-address', CONTROL_BOARDS),
  // cluster-info is what a board reads before it trusts anything: its token's hash proves it (kubeadm does the same).
  binding('kube-public', 'bramble:cluster-info', [user('system:anonymous'), group('system:bootstrappers')]),
];

/** Roles and bindings of kube-system that earlier versions made, and that gave more than who had them needed. */
export const RETIRED: readonly string[] = ['bramble:leader-election', 'bramble:copies'];
