# No stick is plugged in, so it gets as far as its page for setting up.
apiVersion: v1
kind: Namespace
metadata: { name: zigbee2mqtt }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: zigbee2mqtt, namespace: zigbee2mqtt }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Mi } } }
---
apiVersion: v1
kind: Service
metadata: { name: zigbee2mqtt, namespace: zigbee2mqtt }
spec: { selector: { app: zigbee2mqtt }, ports: [{ name: http, port: 8080, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: zigbee2mqtt, namespace: zigbee2mqtt }
spec:
  rules:
    - host: zigbee.home.test
      http:
        { paths: [{ path: /, pathType: Prefix, backend: { service: { name: zigbee2mqtt, port: { name: http } } } }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: zigbee2mqtt, namespace: zigbee2mqtt }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: zigbee2mqtt } }
  template:
    metadata: { labels: { app: zigbee2mqtt } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: zigbee2mqtt
          image: docker.io/library/zigbee2mqtt:1
          command: [node, /usr/local/node_modules/zigbee2mqtt/index.js]
          env: [{ name: ZIGBEE2MQTT_DATA, value: /data }]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 3 }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: zigbee2mqtt } }]
