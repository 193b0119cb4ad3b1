apiVersion: v1
kind: Namespace
metadata: { name: caddy }
---
apiVersion: v1
kind: Service
metadata: { name: caddy, namespace: caddy }
spec: { selector: { app: caddy }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: caddy, namespace: caddy }
spec:
  rules:
    - host: www.home.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: caddy, port: { name: http } } } }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: caddy, namespace: caddy }
data:
  Caddyfile: ':8080'
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: caddy, namespace: caddy }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: caddy } }
  template:
    metadata: { labels: { app: caddy } }
    spec:
      securityContext: { runAsUser: 1000 }
      containers:
        - name: caddy
          image: docker.io/library/caddy:1
          command: [caddy, run, --watch, --config, /config/Caddyfile]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 3 }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes: [{ name: config, configMap: { name: caddy } }]
