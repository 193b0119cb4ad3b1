# The operator, which makes the StatefulSet of a Prometheus, and the exporter of each board.
apiVersion: v1
kind: Namespace
metadata: { name: monitoring, labels: { pod-security.kubernetes.io/warn: privileged } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: prometheus-operator, namespace: monitoring }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: prometheus-operator }
rules:
  - { apiGroups: [monitoring.coreos.com], resources: ['*'], verbs: ['*'] }
  - { apiGroups: [apps], resources: [statefulsets, daemonsets], verbs: ['*'] }
  - { apiGroups: [''], resources: [configmaps, secrets], verbs: ['*'] }
  - { apiGroups: [''], resources: [pods], verbs: [list, delete] }
  - { apiGroups: [''], resources: [services, services/finalizers], verbs: [get, create, update, delete] }
  - { apiGroups: [''], resources: [nodes], verbs: [list, watch] }
  - { apiGroups: [''], resources: [namespaces], verbs: [get, list, watch] }
  - { apiGroups: ['', events.k8s.io], resources: [events], verbs: [patch, create] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get] }
  - { apiGroups: [''], resources: [endpoints], verbs: [get, create, update, delete] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, create, list, watch, update, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: prometheus-operator }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus-operator }
subjects: [{ kind: ServiceAccount, name: prometheus-operator, namespace: monitoring }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: prometheus-operator, namespace: monitoring }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: prometheus-operator } }
  template:
    metadata: { labels: { app.kubernetes.io/name: prometheus-operator } }
    spec:
      serviceAccountName: prometheus-operator
      automountServiceAccountToken: true
      securityContext:
        { runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: prometheus-operator
          image: docker.io/library/prometheus-operator-operator:1
          imagePullPolicy: Never
          command:
            - prometheus-operator-operator
            - --kubelet-service=kube-system/kubelet
            - --prometheus-config-reloader=docker.io/library/player:1
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2 }
          resources: { limits: { cpu: 500m, memory: 200Mi }, requests: { cpu: 100m, memory: 50Mi } }
          securityContext:
            { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, readOnlyRootFilesystem: true }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: node-exporter, namespace: monitoring }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: node-exporter } }
  updateStrategy: { rollingUpdate: { maxUnavailable: 10% }, type: RollingUpdate }
  template:
    metadata: { labels: { app.kubernetes.io/name: node-exporter } }
    spec:
      automountServiceAccountToken: false
      hostNetwork: true
      hostPID: true
      nodeSelector: { kubernetes.io/os: linux }
      priorityClassName: system-cluster-critical
      securityContext: { runAsGroup: 65534, runAsNonRoot: true, runAsUser: 65534 }
      terminationGracePeriodSeconds: 2
      tolerations: [{ operator: Exists }]
      containers:
        - name: node-exporter
          image: docker.io/library/busybox:1
          command: [httpd, -f, -p, '9100', -h, /host/root/etc]
          ports: [{ containerPort: 9100, hostPort: 9100, name: https }]
          readinessProbe: { httpGet: { path: /hostname, port: https }, periodSeconds: 2 }
          volumeMounts: [{ mountPath: /host/root, mountPropagation: HostToContainer, name: root, readOnly: true }]
      volumes: [{ hostPath: { path: / }, name: root }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: prometheus-k8s, namespace: monitoring }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: prometheus } }
  policyTypes: [Egress, Ingress]
  egress: [{}]
  ingress:
    [
      {
        from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: grafana } } }],
        ports: [{ port: 9090, protocol: TCP }],
      },
    ]
