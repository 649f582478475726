# An etcd client with a copy that no profile names. `up` replaces ETCD_ENDPOINTS.
apiVersion: apps/v1
kind: Deployment
metadata: { name: prometheus, namespace: monitoring }
spec:
  selector: { matchLabels: { app: prometheus } }
  template:
    metadata: { labels: { app: prometheus } }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: prometheus
          image: rig.invalid/tool:1
          command: [/ha-tool, monitor, /certs, "ETCD_ENDPOINTS"]
          volumeMounts: [{ name: certs, mountPath: /certs }]
      volumes: [{ name: certs, secret: { secretName: etcd-client-cert } }]
