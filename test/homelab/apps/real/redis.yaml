apiVersion: v1
kind: Namespace
metadata: { name: redis }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: redis, namespace: redis }
spec:
  podSelector: { matchLabels: { app: redis } }
  policyTypes: [Ingress, Egress]
  egress: [{}]
  ingress:
    - ports: [{ port: 6379 }]
      from: [{ podSelector: { matchLabels: { redis-client: 'true' } } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: redis-master, namespace: redis }
spec: { maxUnavailable: 1, selector: { matchLabels: { app: redis } } }
---
apiVersion: v1
kind: Service
metadata: { name: redis-headless, namespace: redis }
spec: { clusterIP: None, selector: { app: redis }, ports: [{ name: tcp-redis, port: 6379, targetPort: redis }] }
---
apiVersion: v1
kind: Service
metadata: { name: redis-master, namespace: redis }
spec: { selector: { app: redis }, ports: [{ name: tcp-redis, port: 6379, targetPort: redis }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: redis-master, namespace: redis }
spec:
  serviceName: redis-headless
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: redis } }
  template:
    metadata: { labels: { app: redis } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: true
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm: { labelSelector: { matchLabels: { app: redis } }, topologyKey: kubernetes.io/hostname }
      securityContext: { fsGroup: 1001 }
      terminationGracePeriodSeconds: 2
      containers:
        - name: redis
          image: docker.io/library/redis:1
          command: [redis-server, --dir, /data, --appendonly, 'yes', --appendfsync, always, --protected-mode, 'no']
          securityContext:
            runAsUser: 1001
            runAsGroup: 1001
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          ports: [{ name: redis, containerPort: 6379 }]
          readinessProbe: { exec: { command: [redis-cli, -e, ping] }, periodSeconds: 2 }
          volumeMounts: [{ name: redis-data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: redis-data, labels: { app: redis } }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 512Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: friend, namespace: redis }
spec:
  selector: { matchLabels: { app: friend } }
  template:
    metadata: { labels: { app: friend, redis-client: 'true' } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: client, image: docker.io/library/redis:1, command: [sleep, '100000'] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: stranger, namespace: redis }
spec:
  selector: { matchLabels: { app: stranger } }
  template:
    metadata: { labels: { app: stranger } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: client, image: docker.io/library/redis:1, command: [sleep, '100000'] }]
