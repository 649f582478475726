# perennial serve in a cluster, which reaches the nodes of others over SSH. docs/daemon/setup.md says how the image is made and what goes into the Secrets.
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
  # Two of them would renew the same cluster.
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
      # A run that is at work ends with its pod; it is resumed from the page.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: perennial
          image: perennial-serve:0.1.0
          args:
            - serve
            - /etc/perennial/clusters
            - --listen=0.0.0.0:9793
            - --state-dir=/var/lib/perennial-serve
            - --web-config=/etc/perennial/web/web.yaml
          env:
            # Where runs keep their journals: the home directory of the image is read-only.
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
      # 288 is 0440: a file with a password is refused with the default, 0644.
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
