import t from 'tap';
import type { Pod, UnknownObject } from '../../src/api/objects.ts';
import { addUsage, countedBy, usageOf } from '../../src/api/quota-usage.ts';

// pkg/quota/v1/evaluator/core/pods_test.go
void t.test('usageOf() charges a pod until it ends', (t) => {
  const resources = { requests: { cpu: '500m', memory: '1Gi', 'example.com/gpu': '1' }, limits: { memory: '2Gi' } };
  const pod = { spec: { containers: [{ name: 'c', resources }] } } as unknown as Pod & UnknownObject;
  t.match(usageOf('pods', pod, 0), {
    'count/pods': '1',
    pods: '1',
    cpu: '500m',
    'requests.cpu': '500m',
    'requests.memory': '1Gi',
    'limits.memory': '2Gi',
    'requests.example.com/gpu': '1',
  });
  t.same(usageOf('pods', { ...pod, status: { phase: 'Succeeded' } }, 0), { 'count/pods': '1' });
  t.end();
});

void t.test('usageOf() counts the ports and balancers that a Service asks for', (t) => {
  const spec = { type: 'LoadBalancer', ports: [{ port: 80 }, { port: 443 }] };
  t.match(usageOf('services', { spec }, 0), {
    services: '1',
    'services.loadbalancers': '1',
    'services.nodeports': '2',
  });
  t.match(usageOf('services', { spec: { ports: spec.ports } }, 0), { 'services.nodeports': '0' });
  t.end();
});

void t.test('usageOf() charges a claim to its class too', (t) => {
  const spec = { storageClassName: 'fast', resources: { requests: { storage: '10Gi' } } };
  t.match(usageOf('persistentvolumeclaims', { spec }, 0), {
    'requests.storage': '10Gi',
    'fast.storageclass.storage.k8s.io/requests.storage': '10Gi',
    'fast.storageclass.storage.k8s.io/persistentvolumeclaims': '1',
  });
  t.end();
});

void t.test('countedBy() knows whose objects an entry of a quota counts', (t) => {
  for (const [name, resource] of [
    ['count/deployments.apps', 'deployments.apps'],
    ['requests.storage', 'persistentvolumeclaims'],
    ['requests.example.com/gpu', 'pods'],
    ['services.nodeports', 'services'],
    ['secrets', 'secrets'],
    ['example.com/gpu', null],
  ] as const)
    t.equal(countedBy(name), resource, name);
  t.end();
});

void t.test('addUsage() keeps the form of quantities', (t) => {
  t.same(addUsage({ memory: '512Mi', cpu: '1' }, { memory: '512Mi', cpu: '500m' }), { memory: '1Gi', cpu: '1500m' });
  t.same(addUsage({ pods: '1025' }, { pods: '1' }, -1), { pods: '1024' }, 'a count is no number of bytes');
  t.end();
});

void t.test('a claim of devices counts by class, and of alternatives the largest', async (t) => {
  const requests = [
    { exactly: { deviceClassName: 'cam', count: 2 } },
    {
      firstAvailable: [
        { deviceClassName: 'cam', count: 3 },
        { deviceClassName: 'cam', count: 1 },
        { deviceClassName: 'mic', allocationMode: 'All' },
      ],
    },
  ];
  t.strictSame(usageOf('resourceclaims.resource.k8s.io', { spec: { devices: { requests } } }, 0), {
    'count/resourceclaims.resource.k8s.io': '1',
    'cam.deviceclass.resource.k8s.io/devices': '5',
    'mic.deviceclass.resource.k8s.io/devices': '32',
  });
});
