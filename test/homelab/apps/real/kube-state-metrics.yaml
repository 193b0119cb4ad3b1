apiVersion: v1
kind: Namespace
metadata: { name: kube-state-metrics }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: kube-state-metrics, namespace: kube-state-metrics }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: kube-state-metrics }
rules:
  - { apiGroups: ['*'], resources: ['*'], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: kube-state-metrics }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kube-state-metrics }
subjects: [{ kind: ServiceAccount, name: kube-state-metrics, namespace: kube-state-metrics }]
---
apiVersion: v1
kind: Service
metadata: { name: kube-state-metrics, namespace: kube-state-metrics }
spec: { selector: { app: kube-state-metrics }, ports: [{ name: http, port: 8080, targetPort: http }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: kube-state-metrics, namespace: kube-state-metrics }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: kube-state-metrics } }
  template:
    metadata: { labels: { app: kube-state-metrics } }
    spec:
      serviceAccountName: kube-state-metrics
      containers:
        - name: kube-state-metrics
          image: docker.io/library/kube-state-metrics:1
          ports: [{ name: http, containerPort: 8080 }]
          livenessProbe: { httpGet: { path: /livez, port: http }, initialDelaySeconds: 30, timeoutSeconds: 5 }
          readinessProbe: { httpGet: { path: /readyz, port: 8081 }, periodSeconds: 3 }
          securityContext: { runAsUser: 65534, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
