apiVersion: v1
kind: Namespace
metadata: { name: gitea }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: gitea, namespace: gitea }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: gitea, namespace: gitea }
spec: { selector: { app: gitea }, ports: [{ name: http, port: 3000, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: gitea, namespace: gitea }
spec:
  rules:
    - host: git.home.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: gitea, port: { name: http } } } }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: gitea, namespace: gitea }
data:
  app.ini: |
    RUN_USER = app
    WORK_PATH = /data
    [server]
    OFFLINE_MODE = true
    DISABLE_SSH = true
    [database]
    DB_TYPE = sqlite3
    PATH = /data/gitea.db
    [security]
    INSTALL_LOCK = true
    [cron.update_checker]
    ENABLED = false
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: gitea, namespace: gitea }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: gitea } }
  template:
    metadata: { labels: { app: gitea } }
    spec:
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      terminationGracePeriodSeconds: 5
      initContainers:
        - name: configure
          image: docker.io/library/gitea:1
          command:
            - sh
            - -ec
            - |
              [ -e /data/ready ] && exit
              cat /config/app.ini >/data/app.ini
              gitea -c /data/app.ini migrate
              gitea -c /data/app.ini admin user list | grep -q owner ||
                gitea -c /data/app.ini admin user create --admin --username owner --password only-a-test --email owner@home.test
              touch /data/ready
          volumeMounts: [{ name: data, mountPath: /data }, { name: config, mountPath: /config }]
      containers:
        - name: gitea
          image: docker.io/library/gitea:1
          command: [gitea, -c, /data/app.ini, web]
          ports: [{ name: http, containerPort: 3000 }]
          readinessProbe: { httpGet: { path: /api/healthz, port: http }, periodSeconds: 3 }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: gitea } }
        - { name: config, configMap: { name: gitea } }
