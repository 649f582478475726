# Runs perennial serve, which connects to the nodes of other clusters over SSH. See docs/daemon/setup.md for the image and the
# Secrets. The chart in deploy/helm/perennial also supports replicas, and lets active runs finish when a pod stops.
apiVersion: v1
kind: Namespace
metadata:
  name: perennial
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: state
  namespace: perennial
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: perennial
  namespace: perennial
spec:
  # Do not scale up: the replicas would share one SQLite file.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: perennial
  template:
    metadata:
      labels:
        app: perennial
    spec:
      automountServiceAccountToken: false
      # Makes the sandbox process PID 1. It reaps the ssh processes that outlive their parents.
      shareProcessNamespace: true
      # Stopping the pod interrupts active runs. Resume them from the dashboard.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Keeps the kubelet from adding group permissions to every file at each mount.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: perennial
          image: perennial:1.0.0
          args:
            - serve
            - /etc/perennial/clusters
            - --listen=0.0.0.0:9793
            - --state-dir=/var/lib/perennial-serve
            - --web-config=/etc/perennial/web/web.yaml
          env:
            - { name: HOME, value: /home/perennial }
            # Stores the journals on the volume, because the home directory is read-only.
            - { name: XDG_STATE_HOME, value: /var/lib/perennial-serve/runs-of-clusters }
          ports:
            - name: https
              containerPort: 9793
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          livenessProbe:
            httpGet: { path: /healthz, port: https, scheme: HTTPS }
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: clusters, mountPath: /etc/perennial/clusters, readOnly: true }
            - { name: ssh, mountPath: /home/perennial/.ssh, readOnly: true }
            - { name: web, mountPath: /etc/perennial/web, readOnly: true }
            - { name: state, mountPath: /var/lib/perennial-serve }
            - { name: tmp, mountPath: /tmp }
      # 288 is mode 0440. Password files with the default mode, 0644, are refused.
      volumes:
        - name: clusters
          secret: { secretName: clusters, defaultMode: 288 }
        - name: ssh
          secret: { secretName: ssh, defaultMode: 288 }
        - name: web
          secret: { secretName: web, defaultMode: 288 }
        - name: state
          persistentVolumeClaim: { claimName: state }
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: perennial
  namespace: perennial
spec:
  selector:
    app: perennial
  ports:
    - name: https
      port: 443
      targetPort: https
