# Two drivers on w1, with upstream's sidecars: the folders of folders/, and SPIFFE's, which shows pods a folder of the board.
apiVersion: v1
kind: Namespace
metadata: { name: csi, labels: { pod-security.kubernetes.io/enforce: privileged } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: csi-sidecars }
rules:
  - apiGroups: ['']
    resources: [persistentvolumes, persistentvolumeclaims, persistentvolumeclaims/status, events]
    verbs: ['*']
  - { apiGroups: [''], resources: [nodes, pods], verbs: [get, list, watch] }
  - {
      apiGroups: [storage.k8s.io, snapshot.storage.k8s.io, groupsnapshot.storage.k8s.io],
      resources: ['*'],
      verbs: ['*'],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: csi-sidecars }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: csi-sidecars }
subjects: [{ kind: ServiceAccount, namespace: csi, name: default }]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: folders.bramble.test }
spec:
  attachRequired: false
  podInfoOnMount: true
  storageCapacity: true
  fsGroupPolicy: File
  tokenRequests: [{ audience: vault }]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: csi.spiffe.io }
spec: { attachRequired: false, podInfoOnMount: true, fsGroupPolicy: None, volumeLifecycleModes: [Ephemeral] }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: folders }
provisioner: folders.bramble.test
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata: { name: folders }
driver: folders.bramble.test
deletionPolicy: Delete
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: drivers, namespace: csi }
spec:
  selector: { matchLabels: { app: drivers } }
  template:
    metadata: { labels: { app: drivers } }
    spec:
      nodeSelector: { kubernetes.io/hostname: w1 }
      terminationGracePeriodSeconds: 1
      containers:
        - name: folders
          image: folders:1
          imagePullPolicy: Never
          env: [{ name: NODE_NAME, value: w1 }]
          securityContext: { privileged: true }
          volumeMounts:
            - &socket { name: sockets, mountPath: /csi }
            - &kubelet { name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional }
            - { name: data, mountPath: /data }
        - name: registrar
          image: csi-node-driver-registrar:1
          imagePullPolicy: Never
          args: [--csi-address=/csi/csi.sock, --kubelet-registration-path=/var/lib/kubelet/plugins/test/csi.sock]
          volumeMounts: [*socket, &registration { name: registration, mountPath: /registration }]
        - name: provisioner
          image: csi-provisioner:1
          imagePullPolicy: Never
          args: [--csi-address=/csi/csi.sock, --enable-capacity]
          env:
            - { name: NAMESPACE, value: csi }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          volumeMounts: [*socket]
        - name: resizer
          image: csi-resizer:1
          imagePullPolicy: Never
          args: [--csi-address=/csi/csi.sock]
          volumeMounts: [*socket]
        - name: snapshotter
          image: csi-snapshotter:1
          imagePullPolicy: Never
          args: [--csi-address=/csi/csi.sock]
          volumeMounts: [*socket]
        - { name: snapshot-controller, image: snapshot-controller:1, imagePullPolicy: Never }
        - name: spiffe
          image: spiffe-csi-driver:1
          imagePullPolicy: Never
          args: [-node-id=w1, -csi-socket-path=/csi/spiffe.sock, -workload-api-socket-dir=/csi]
          securityContext: { privileged: true }
          volumeMounts: [*socket, *kubelet]
        - name: spiffe-registrar
          image: csi-node-driver-registrar:1
          imagePullPolicy: Never
          args: [--csi-address=/csi/spiffe.sock, --kubelet-registration-path=/var/lib/kubelet/plugins/test/spiffe.sock]
          volumeMounts: [*socket, *registration]
      volumes:
        - { name: sockets, hostPath: { path: /var/lib/kubelet/plugins/test, type: DirectoryOrCreate } }
        - { name: registration, hostPath: { path: /var/lib/kubelet/plugins_registry, type: Directory } }
        - { name: kubelet, hostPath: { path: /var/lib/kubelet, type: Directory } }
        - { name: data, hostPath: { path: /var/lib/folders, type: DirectoryOrCreate } }
