apiVersion: v1
kind: Namespace
metadata: { name: traefik }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik, namespace: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  - { apiGroups: [''], resources: [nodes, services, secrets, configmaps], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: traefik }]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: traefik, annotations: { ingressclass.kubernetes.io/is-default-class: 'false' } }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik, namespace: traefik }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: traefik } }
  template:
    metadata: { labels: { app: traefik } }
    spec:
      serviceAccountName: traefik
      terminationGracePeriodSeconds: 2
      containers:
        - name: traefik
          image: docker.io/library/traefik:1
          command:
            - traefik
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --entryPoints.web.address=:8000
            - --providers.kubernetesIngress.ingressEndpoint.publishedService=traefik/traefik
          ports: [{ name: web, containerPort: 8000, hostPort: 8800, protocol: TCP }]
          readinessProbe: { tcpSocket: { port: web }, periodSeconds: 2 }
          securityContext:
            { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, readOnlyRootFilesystem: true }
---
apiVersion: v1
kind: Service
metadata: { name: traefik, namespace: traefik }
spec:
  type: LoadBalancer
  selector: { app: traefik }
  ports: [{ name: web, port: 80, targetPort: web, protocol: TCP }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: whoami, namespace: traefik }
spec:
  selector: { matchLabels: { app: whoami } }
  template:
    metadata: { labels: { app: whoami } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: whoami
          image: docker.io/library/busybox:1
          command: [sh, -c, 'mkdir /www && hostname >/www/index.html && exec httpd -f -h /www']
          readinessProbe: { httpGet: { path: /, port: 80 }, periodSeconds: 2 }
---
apiVersion: v1
kind: Service
metadata: { name: whoami, namespace: traefik }
spec: { selector: { app: whoami }, ports: [{ port: 80 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: whoami, namespace: traefik }
spec:
  ingressClassName: traefik
  rules:
    - host: whoami.home.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: whoami, port: { number: 80 } } } }] }
