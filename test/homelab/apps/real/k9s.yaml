# k9s runs on the owner's machine. This is what it is to show.
apiVersion: v1
kind: Namespace
metadata: { name: k9s }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: looked-at, namespace: k9s }
spec:
  selector: { matchLabels: { app: looked-at } }
  template:
    metadata: { labels: { app: looked-at } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: docker.io/library/busybox:1, command: [sleep, '100000'] }]
