# Its zone is in its memory, and its log says what it writes there.
apiVersion: v1
kind: Namespace
metadata: { name: external-dns }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: external-dns, namespace: external-dns }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: external-dns }
rules:
  - { apiGroups: [''], resources: [services, pods, nodes], verbs: [get, watch, list] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, watch, list] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, watch, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: external-dns-viewer }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: external-dns }
subjects: [{ kind: ServiceAccount, name: external-dns, namespace: external-dns }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: blog
  namespace: external-dns
  annotations: { external-dns.alpha.kubernetes.io/target: 192.0.2.80 }
spec:
  rules:
    - host: blog.home.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: blog, port: { number: 80 } } } }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: external-dns, namespace: external-dns }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: external-dns } }
  template:
    metadata: { labels: { app: external-dns } }
    spec:
      serviceAccountName: external-dns
      containers:
        - name: external-dns
          image: docker.io/library/external-dns:1
          args: [--source=ingress, --source=service, --provider=inmemory, --inmemory-zone=home.test, --events]
          readinessProbe: { httpGet: { path: /healthz, port: 7979 }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
