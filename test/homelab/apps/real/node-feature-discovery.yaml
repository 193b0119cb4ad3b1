apiVersion: v1
kind: Namespace
metadata: { name: node-feature-discovery }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: nfd, namespace: node-feature-discovery }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: nfd }
rules:
  - { apiGroups: [''], resources: [nodes, nodes/status], verbs: [get, patch, update, list, watch] }
  - { apiGroups: [''], resources: [pods, namespaces], verbs: [get, list, watch] }
  - { apiGroups: [nfd.k8s-sigs.io], resources: ['*'], verbs: ['*'] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: ['*'] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: nfd }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nfd }
subjects: [{ kind: ServiceAccount, name: nfd, namespace: node-feature-discovery }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: nfd-master, namespace: node-feature-discovery }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: nfd-master } }
  template:
    metadata: { labels: { app: nfd-master } }
    spec:
      serviceAccountName: nfd
      containers:
        - name: nfd-master
          image: docker.io/library/nfd-master:1
          args: [-enable-leader-election]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: nfd-worker, namespace: node-feature-discovery }
spec:
  selector: { matchLabels: { app: nfd-worker } }
  template:
    metadata: { labels: { app: nfd-worker } }
    spec:
      serviceAccountName: nfd
      containers:
        - name: nfd-worker
          image: docker.io/library/nfd-worker:1
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_UID, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
