# Gitea runs beside it, and holds the repository.
apiVersion: v1
kind: Namespace
metadata: { name: flux-system }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: critical-pods-flux-system, namespace: flux-system }
spec:
  hard: { pods: '1000' }
  scopeSelector:
    matchExpressions:
      - { operator: In, scopeName: PriorityClass, values: [system-node-critical, system-cluster-critical] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: allow-egress, namespace: flux-system }
spec: { podSelector: {}, policyTypes: [Ingress, Egress], egress: [{}], ingress: [{ from: [{ podSelector: {} }] }] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: flux, namespace: flux-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: cluster-reconciler-flux-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: flux, namespace: flux-system }]
---
apiVersion: v1
kind: Service
metadata: { name: source-controller, namespace: flux-system }
spec: { selector: { app: source-controller }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: source-controller, namespace: flux-system }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: source-controller } }
  template:
    metadata: { labels: { app: source-controller } }
    spec:
      serviceAccountName: flux
      priorityClassName: system-cluster-critical
      securityContext: { fsGroup: 1337 }
      containers:
        - name: manager
          image: docker.io/library/source-controller:1
          args:
            - --enable-leader-election
            - --storage-path=/data
            - --storage-adv-addr=source-controller.flux-system.svc.cluster.local.
          env: [{ name: RUNTIME_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          ports: [{ name: http, containerPort: 9090 }]
          readinessProbe: { httpGet: { path: /, port: http }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: data, mountPath: /data }, { name: tmp, mountPath: /tmp }]
      volumes: [{ name: data, emptyDir: {} }, { name: tmp, emptyDir: {} }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: kustomize-controller, namespace: flux-system }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: kustomize-controller } }
  template:
    metadata: { labels: { app: kustomize-controller } }
    spec:
      serviceAccountName: flux
      priorityClassName: system-cluster-critical
      securityContext: { fsGroup: 1337 }
      containers:
        - name: manager
          image: docker.io/library/kustomize-controller:1
          args: [--enable-leader-election]
          env: [{ name: RUNTIME_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          readinessProbe: { httpGet: { path: /readyz, port: 9440 }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
      volumes: [{ name: tmp, emptyDir: {} }]
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: { name: home, namespace: flux-system }
spec: { interval: 10s, url: 'http://gitea:3000/owner/home.git', ref: { branch: main } }
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: home, namespace: flux-system }
spec:
  interval: 1m
  retryInterval: 10s
  timeout: 1m
  prune: true
  wait: true
  targetNamespace: flux-system
  sourceRef: { kind: GitRepository, name: home }
