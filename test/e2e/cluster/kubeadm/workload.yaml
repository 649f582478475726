# The workload of the cluster. Pods in namespace "shop" never use the API and must never be disturbed. Pods in "clients" use it.
{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: clients } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: load, namespace: shop }, data: { written: before } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: load-observer, namespace: shop } }
---
{ apiVersion: v1, kind: ServiceAccount, metadata: { name: legacy, namespace: clients } }
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: { name: legacy, namespace: clients, annotations: { kubernetes.io/service-account.name: legacy } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: business, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: business } }
  template:
    metadata: { labels: { app: business } }
    spec:
      automountServiceAccountToken: false
      containers: [{ name: main, image: "rig.invalid/tool:1" }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: client, namespace: clients }
spec:
  selector: { matchLabels: { app: client } }
  template:
    metadata: { labels: { app: client } }
    spec:
      containers:
        [
          {
            name: main,
            image: "rig.invalid/tool:1",
            command: [/ha-tool, client, /var/run/secrets/kubernetes.io/serviceaccount],
          },
        ]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: legacy, namespace: clients }
spec:
  selector: { matchLabels: { app: legacy } }
  template:
    metadata: { labels: { app: legacy } }
    spec:
      automountServiceAccountToken: false
      containers:
        [
          {
            name: main,
            image: "rig.invalid/tool:1",
            command: [/ha-tool, client, /legacy],
            volumeMounts: [{ name: token, mountPath: /legacy }],
          },
        ]
      volumes: [{ name: token, secret: { secretName: legacy } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: aggregated, namespace: clients }
spec:
  selector: { matchLabels: { app: aggregated } }
  template:
    metadata: { labels: { app: aggregated } }
    spec:
      containers: [{ name: main, image: "rig.invalid/tool:1", command: [/ha-tool, api] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: aggregated, namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader }
subjects: [{ kind: ServiceAccount, name: default, namespace: clients }]
---
apiVersion: v1
kind: Service
metadata: { name: aggregated, namespace: clients }
spec: { clusterIP: 10.96.0.20, selector: { app: aggregated }, ports: [{ port: 443, targetPort: 8443 }] }
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1.rig.example }
spec:
  {
    group: rig.example,
    version: v1,
    groupPriorityMinimum: 100,
    versionPriority: 100,
    insecureSkipTLSVerify: true,
    service: { name: aggregated, namespace: clients },
  }
