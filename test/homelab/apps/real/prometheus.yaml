apiVersion: v1
kind: Namespace
metadata: { name: prometheus }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: prometheus, namespace: prometheus }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: prometheus }
rules:
  - { apiGroups: [''], resources: [nodes, nodes/metrics, services, endpoints, pods], verbs: [get, list, watch] }
  - { nonResourceURLs: [/metrics], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: prometheus }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus }
subjects: [{ kind: ServiceAccount, name: prometheus, namespace: prometheus }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prometheus, namespace: prometheus }
data:
  prometheus.yml: |
    global: { scrape_interval: 10s }
    scrape_configs:
      - job_name: apiserver
        scheme: https
        tls_config: &tls { ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
        authorization: &token { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
        kubernetes_sd_configs: [{ role: endpoints, namespaces: { names: [default] } }]
        relabel_configs: [{ source_labels: [__meta_kubernetes_service_name], regex: kubernetes, action: keep }]
      - job_name: kube-controller-manager
        scheme: https
        tls_config: *tls
        authorization: *token
        kubernetes_sd_configs: &control
          - { role: node, selectors: [{ role: node, label: node-role.kubernetes.io/control-plane }] }
        relabel_configs: [{ source_labels: [__address__], regex: '(.*):\d+', replacement: '$1:10257', target_label: __address__ }]
      - job_name: kube-scheduler
        scheme: https
        tls_config: *tls
        authorization: *token
        kubernetes_sd_configs: *control
        relabel_configs: [{ source_labels: [__address__], regex: '(.*):\d+', replacement: '$1:10259', target_label: __address__ }]
      - job_name: kubelet
        scheme: https
        tls_config: *tls
        authorization: *token
        kubernetes_sd_configs: [{ role: node }]
      - job_name: cadvisor
        metrics_path: /metrics/cadvisor
        scheme: https
        tls_config: *tls
        authorization: *token
        kubernetes_sd_configs: [{ role: node }]
      - job_name: kube-state-metrics
        honor_labels: true
        kubernetes_sd_configs: [{ role: pod, selectors: [{ role: pod, label: app=kube-state-metrics }] }]
      - job_name: node-exporter
        kubernetes_sd_configs: [{ role: pod, selectors: [{ role: pod, label: app=node-exporter }] }]
---
apiVersion: v1
kind: Service
metadata: { name: prometheus, namespace: prometheus }
spec: { selector: { app: prometheus }, ports: [{ name: web, port: 9090 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: prometheus, namespace: prometheus }
spec:
  selector: { matchLabels: { app: prometheus } }
  template:
    metadata: { labels: { app: prometheus } }
    spec:
      serviceAccountName: prometheus
      securityContext: { runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      terminationGracePeriodSeconds: 5
      containers:
        - name: prometheus
          image: docker.io/library/prometheus:1
          command: [prometheus, --config.file=/config/prometheus.yml, --storage.tsdb.path=/data]
          readinessProbe: { httpGet: { path: /-/ready, port: 9090 }, periodSeconds: 2 }
          volumeMounts: [{ name: config, mountPath: /config }, { name: data, mountPath: /data }]
      volumes: [{ name: config, configMap: { name: prometheus } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 512Mi } } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: node-exporter, namespace: prometheus }
spec:
  selector: { matchLabels: { app: node-exporter } }
  template:
    metadata: { labels: { app: node-exporter } }
    spec:
      automountServiceAccountToken: false
      hostNetwork: true
      securityContext: { runAsUser: 65534, runAsGroup: 65534 }
      terminationGracePeriodSeconds: 1
      tolerations: [{ operator: Exists }]
      containers:
        - name: node-exporter
          image: docker.io/library/node-exporter:1
          command:
            - prometheus-node-exporter
            - --web.listen-address=:9101
            - --collector.disable-defaults
            - --collector.cpu
            - --collector.meminfo
            - --collector.uname
          ports: [{ containerPort: 9101, name: metrics }]
          readinessProbe: { httpGet: { path: /, port: metrics }, periodSeconds: 2 }
