apiVersion: v1
kind: Namespace
metadata: { name: coredns }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: home-coredns, namespace: coredns }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: home-coredns }
rules:
  - { apiGroups: [''], resources: [endpoints, services, pods, namespaces], verbs: [list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: home-coredns }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: home-coredns }
subjects: [{ kind: ServiceAccount, name: home-coredns, namespace: coredns }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: coredns, namespace: coredns }
data:
  Corefile: |
    cluster.local:5353 {
      errors
      ready
      kubernetes
    }
---
apiVersion: v1
kind: Service
metadata: { name: coredns, namespace: coredns }
spec: { type: LoadBalancer, selector: { app: coredns }, ports: [{ port: 53, targetPort: 5353, protocol: UDP }] }
---
apiVersion: v1
kind: Service
metadata: { name: pods, namespace: coredns }
spec: { clusterIP: None, selector: { app: coredns }, ports: [{ port: 5353, protocol: UDP }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: coredns, namespace: coredns }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: coredns } }
  template:
    metadata: { labels: { app: coredns } }
    spec:
      serviceAccountName: home-coredns
      containers:
        - name: coredns
          image: docker.io/library/coredns:1
          command: [coredns, -conf, /config/Corefile]
          readinessProbe: { httpGet: { path: /ready, port: 8181 }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes: [{ name: config, configMap: { name: coredns } }]
