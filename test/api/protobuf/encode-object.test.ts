import t from 'tap';
import { decodeEnvelope, encodeEnvelope } from '../../../src/api/protobuf/envelope.ts';
import { builtInDecoder, builtInEncoder } from '../../../src/api/schema/load.ts';

const container = {
  name: 'c',
  image: 'busybox',
  ports: [{ name: 'web', containerPort: 80 }],
  resources: { limits: { memory: '64Mi', cpu: '0.5' } },
  livenessProbe: { httpGet: { path: '/', port: 'web' }, initialDelaySeconds: 5 },
  readinessProbe: { tcpSocket: { port: 80 } },
  securityContext: { runAsNonRoot: false, runAsUser: 0 },
};
const field = { type: 'string', default: 'a', enum: ['a', 'b'] };

/** By definition: objects whose fields are special on the wire. */
const OBJECTS: Readonly<Record<string, Record<string, unknown>>> = {
  'io.k8s.api.core.v1.Pod': {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'größer', labels: { a: 'b', c: '' }, creationTimestamp: '2026-12-22T16:40:24Z' },
    spec: {
      containers: [container],
      volumes: [
        { name: 'v', emptyDir: {} },
        { name: 's', secret: { secretName: 'x', defaultMode: 420 } },
      ],
      priority: -1000,
    },
    status: { podIP: '10.42.0.7' },
  },
  'io.k8s.api.core.v1.Secret': { apiVersion: 'v1', kind: 'Secret', data: { key: 'AP8=' }, immutable: false },
  'io.k8s.api.coordination.v1.Lease': {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    spec: { renewTime: '2026-12-22T16:40:24.012345Z', leaseDurationSeconds: 40 },
  },
  'io.k8s.api.certificates.v1.CertificateSigningRequest': {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    spec: { request: 'AA==', signerName: 'a.b/c', extra: { scopes: ['x', 'y'] } },
  },
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition': {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    spec: {
      group: 'home.io',
      versions: [
        {
          name: 'v1',
          subresources: { status: {} },
          schema: {
            openAPIV3Schema: {
              properties: {
                one: field,
                many: { items: field },
                all: { additionalProperties: field },
                any: { additionalProperties: true },
                either: { anyOf: [field, { not: field }], 'x-kubernetes-preserve-unknown-fields': true },
              },
            },
          },
        },
      ],
    },
  },
};

void t.test('what is written in protobuf reads as the object that it was', (t) => {
  for (const [definition, object] of Object.entries(OBJECTS)) {
    const type = { apiVersion: String(object['apiVersion']), kind: String(object['kind']) };
    const bytes = encodeEnvelope({ ...type, raw: builtInEncoder().encode(definition, object) });
    const { apiVersion, kind, raw } = decodeEnvelope(bytes);
    t.same({ apiVersion, kind, ...builtInDecoder().decode(definition, raw) }, object, definition);
  }
  t.equal(builtInEncoder().hasForm('io.home.v1.Door'), false, 'custom kinds have no such form');
  t.end();
});
