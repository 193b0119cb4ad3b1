apiVersion: v1
kind: Namespace
metadata: { name: home-assistant }
---
apiVersion: v1
kind: Service
metadata: { name: home-assistant, namespace: home-assistant }
spec: { selector: { app: home-assistant }, ports: [{ name: http, port: 8123, targetPort: http }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: home-assistant, namespace: home-assistant }
spec:
  selector: { matchLabels: { app: home-assistant } }
  template:
    metadata: { labels: { app: home-assistant } }
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      terminationGracePeriodSeconds: 20
      containers:
        - name: home-assistant
          image: docker.io/library/home-assistant:1
          # Without `default_config`, which would look for devices and ask for alerts.
          command:
            - sh
            - -c
            - |
              [ -s /config/configuration.yaml ] || printf 'frontend:\nrecorder:\n' >/config/configuration.yaml
              exec python3 -m homeassistant --config /config --skip-pip
          ports: [{ name: http, containerPort: 8123 }]
          startupProbe: { tcpSocket: { port: http }, failureThreshold: 100, periodSeconds: 3 }
          readinessProbe: { httpGet: { path: /manifest.json, port: http }, periodSeconds: 3 }
          volumeMounts: [{ name: config, mountPath: /config }]
  volumeClaimTemplates:
    - metadata: { name: config }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
