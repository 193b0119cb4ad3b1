apiVersion: v1
kind: Namespace
metadata: { name: minio }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: minio, namespace: minio }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 2Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: minio, namespace: minio }
spec: { selector: { app: minio }, ports: [{ name: http, port: 9000, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: minio, namespace: minio }
spec:
  rules:
    - host: s3.home.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: minio, port: { name: http } } } }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: minio, namespace: minio }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: minio } }
  template:
    metadata: { labels: { app: minio } }
    spec:
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      terminationGracePeriodSeconds: 5
      containers:
        - name: minio
          image: docker.io/library/minio:1
          command: [minio, server, /export]
          env:
            - { name: MINIO_ROOT_USER, value: owner }
            - { name: MINIO_ROOT_PASSWORD, value: only-a-test }
            - { name: MINIO_UPDATE, value: 'off' }
            - { name: MC_HOST_home, value: 'http://owner:only-a-test@minio:9000' }
          ports: [{ name: http, containerPort: 9000 }]
          readinessProbe: { httpGet: { path: /minio/health/ready, port: http }, periodSeconds: 3 }
          volumeMounts: [{ name: export, mountPath: /export }]
      volumes: [{ name: export, persistentVolumeClaim: { claimName: minio } }]
