# Two of them share a folder, and find each other by name: nothing is announced, relayed or reported.
apiVersion: v1
kind: Namespace
metadata: { name: syncthing }
---
apiVersion: v1
kind: Service
metadata: { name: syncthing, namespace: syncthing }
spec: { clusterIP: None, selector: { app: syncthing }, ports: [{ name: sync, port: 22000 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: syncthing, namespace: syncthing }
spec:
  serviceName: syncthing
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: syncthing } }
  template:
    metadata: { labels: { app: syncthing } }
    spec:
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      terminationGracePeriodSeconds: 5
      containers:
        - name: syncthing
          image: docker.io/library/syncthing:1
          command:
            - sh
            - -ec
            - |
              [ -e $STHOMEDIR/config.xml ] || syncthing generate --no-port-probing
              sed -i -E 's/<(globalAnnounce|localAnnounce|relays|nat|crashReporting)Enabled>true/<\1Enabled>false/
                s/<listenAddress>default/<listenAddress>tcp:\/\/:22000/; s/<urAccepted>0/<urAccepted>-1/' $STHOMEDIR/config.xml
              exec syncthing serve --no-browser --no-upgrade --no-restart
          env: [{ name: STHOMEDIR, value: /data/home }]
          readinessProbe: { tcpSocket: { port: 22000 }, periodSeconds: 3 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 256Mi } } }
