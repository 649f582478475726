# The platform API of a global cluster. `up` replaces ETCD_ENDPOINTS.
apiVersion: apps/v1
kind: Deployment
metadata: { name: tke-platform-api, namespace: tke }
spec:
  selector: { matchLabels: { app: tke-platform-api } }
  template:
    metadata: { labels: { app: tke-platform-api } }
    spec:
      containers:
        - name: tke-platform-api
          image: rig.invalid/tool:1
          command: [/ha-tool, platform, /app/certs, "ETCD_ENDPOINTS"]
          ports: [{ containerPort: 9443 }]
          readinessProbe:
            { httpGet: { scheme: HTTPS, port: 9443, path: /healthz }, periodSeconds: 2, timeoutSeconds: 5 }
          volumeMounts: [{ name: certs, mountPath: /app/certs }]
      volumes: [{ name: certs, configMap: { name: certs } }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: tke-platform-api, namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader }
subjects: [{ kind: ServiceAccount, name: default, namespace: tke }]
---
apiVersion: v1
kind: Service
metadata: { name: tke-platform-api, namespace: tke }
spec: { selector: { app: tke-platform-api }, ports: [{ name: https, port: 443, targetPort: 9443 }] }
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1.platform.tkestack.io }
spec:
  group: platform.tkestack.io
  version: v1
  groupPriorityMinimum: 1000
  versionPriority: 5
  insecureSkipTLSVerify: true
  service: { name: tke-platform-api, namespace: tke }
