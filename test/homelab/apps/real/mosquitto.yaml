apiVersion: v1
kind: Namespace
metadata: { name: mosquitto }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: mosquitto-config, namespace: mosquitto }
data:
  mosquitto.conf: |
    listener 1883
    allow_anonymous true
    persistence true
    autosave_interval 1
    autosave_on_changes true
    persistence_location /mosquitto/data/
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: mosquitto-data, namespace: mosquitto }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: mosquitto, namespace: mosquitto }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: mosquitto } }
  template:
    metadata: { labels: { app: mosquitto } }
    spec:
      securityContext: { runAsUser: 1883, runAsGroup: 1883, fsGroup: 1883 }
      terminationGracePeriodSeconds: 2
      containers:
        - name: mosquitto
          image: docker.io/library/mosquitto:1
          command: [mosquitto, -c, /mosquitto/config/mosquitto.conf]
          ports: [{ name: mqtt, containerPort: 1883 }]
          readinessProbe: { tcpSocket: { port: mqtt }, periodSeconds: 2 }
          volumeMounts:
            - { name: config, mountPath: /mosquitto/config/mosquitto.conf, subPath: mosquitto.conf, readOnly: true }
            - { name: data, mountPath: /mosquitto/data }
      volumes:
        - { name: config, configMap: { name: mosquitto-config } }
        - { name: data, persistentVolumeClaim: { claimName: mosquitto-data } }
---
apiVersion: v1
kind: Service
metadata: { name: mosquitto, namespace: mosquitto }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: { app: mosquitto }
  ports: [{ name: mqtt, port: 1883, targetPort: mqtt }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: sensor, namespace: mosquitto }
spec:
  selector: { matchLabels: { app: sensor } }
  template:
    metadata: { labels: { app: sensor } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: sensor, image: docker.io/library/mosquitto:1, command: [sleep, '100000'] }]
