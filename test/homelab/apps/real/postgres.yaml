apiVersion: v1
kind: Namespace
metadata: { name: postgres }
---
apiVersion: v1
kind: Secret
metadata: { name: postgres, namespace: postgres }
stringData: { POSTGRES_PASSWORD: not-a-secret }
---
apiVersion: v1
kind: Service
metadata: { name: postgres, namespace: postgres }
spec: { clusterIP: None, selector: { app: postgres }, ports: [{ name: sql, port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgres, namespace: postgres }
spec:
  serviceName: postgres
  replicas: 2
  podManagementPolicy: OrderedReady
  selector: { matchLabels: { app: postgres } }
  template:
    metadata: { labels: { app: postgres } }
    spec:
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      terminationGracePeriodSeconds: 5
      containers:
        - name: postgres
          image: docker.io/library/postgres:1
          # The first member is the primary; the second copies it, and then follows it.
          command:
            - sh
            - -ec
            - |
              if [ ! -e $PGDATA ]; then
                rm -rf $PGDATA.new
                if [ $HOSTNAME = postgres-0 ]; then
                  echo $PGPASSWORD >/tmp/password
                  initdb -D $PGDATA.new --no-locale --auth-local=trust --auth-host=scram-sha-256 --pwfile=/tmp/password
                  echo 'host replication all all scram-sha-256' >>$PGDATA.new/pg_hba.conf
                else
                  until pg_basebackup -h postgres-0.postgres -D $PGDATA.new -R -c fast; do sleep 1; done
                fi
                mv $PGDATA.new $PGDATA
              fi
              exec postgres -h '*' -k /tmp -c shared_buffers=16MB
          env:
            - { name: PATH, value: '/usr/lib/postgresql/17/bin:/usr/bin' }
            - { name: PGDATA, value: /var/lib/postgresql/data }
            - { name: PGHOST, value: /tmp }
            - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: postgres, key: POSTGRES_PASSWORD } } }
          ports: [{ name: sql, containerPort: 5432 }]
          readinessProbe: { exec: { command: [pg_isready] }, periodSeconds: 2, timeoutSeconds: 5 }
          lifecycle: { preStop: { exec: { command: [sh, -c, 'kill -INT 1'] } } }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 512Mi } } }
