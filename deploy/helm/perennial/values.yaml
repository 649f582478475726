# See docs/daemon/setup.md. The chart creates no Secrets: it mounts existing ones by name.

image:
  repository: perennial
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# More than one replica requires database.secretName.
replicaCount: 1
# Back up the database before an upgrade: an older version cannot use a migrated one.
updateStrategy: { type: RollingUpdate }
# Created only for more than one replica.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

clusters:
  # Secrets with cluster files and the files that they refer to. All are mounted in /etc/perennial/clusters.
  secretNames: [perennial-clusters]
  # Serve only the clusters with these labels, such as site=berlin.
  selector: ""

# Scan the cluster that the daemon runs in, with a service account.
ownCluster:
  enabled: false
  # The name and labels of the generated cluster file.
  name: local
  labels: {}
  # The ClusterRoles that the chart creates and binds. The default is [reader], unless clusterRoles is set.
  #   reader                  Scan the cluster. This permits reading all Secrets.
  #   reader-without-secrets  Scan everything except Secrets.
  #   port-forward            Also check the certificates that pods serve.
  #   repair                  All of these, and repair webhooks and approve CSRs. This amounts to administrator access.
  roles: []
  # A list of existing ClusterRoles to bind. The installation fails if one is missing.
  clusterRoles: null

ssh:
  # A Secret with id_ed25519, known_hosts and optionally config, mounted as ~/.ssh. Empty if no cluster needs SSH.
  secretName: perennial-ssh

web:
  # A Secret with web.yaml and the files that it refers to.
  secretName: perennial-web
  # Whether web.yaml configures TLS. Without TLS, trustedProxies is required, and either externalUrl or the Ingress.
  tls: true
  # The URL that users open. Its path is the prefix of the dashboard and the API. The default is the Ingress's URL.
  externalUrl: ""
  # The address ranges (CIDR) of the reverse proxies whose X-Forwarded headers are trusted.
  trustedProxies: []

notify:
  # A Secret with notify.yaml and the files that it refers to.
  secretName: ""

database:
  # A Secret whose key `url` is postgres://USER:PASSWORD@HOST/DATABASE. Without it, the state is in SQLite on the volume.
  secretName: ""

# Empty values select the defaults of `perennial serve`.
scans:
  interval: ""
  concurrency: null
automaticRenewals:
  maxConcurrent: null
  # Label selectors in the order of renewal, such as [env=staging, env=production].
  waves: []

# Each replica has a volume for the journals and the output of its runs, also with PostgreSQL.
persistence:
  size: 1Gi
  # null selects the default StorageClass, and "" selects none.
  storageClassName: null

# A stopping pod waits this long for its active runs. It exits immediately if there are none.
terminationGracePeriodSeconds: 1800

service:
  type: ClusterIP
  port: 9793
  annotations: {}

ingress:
  enabled: false
  className: ""
  # With web.tls, the chart makes ingress-nginx use HTTPS. Other controllers may need their own annotation.
  annotations: {}
  host: ""
  # The proxy may keep or remove this prefix.
  path: /
  # A TLS Secret for the host. Without it, the controller's default certificate is used.
  tlsSecretName: ""

networkPolicy:
  enabled: false
  # The peers that may connect, such as the ingress controller and Prometheus. Required. For example:
  #   - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  from: []
  # Egress rules. If empty, egress is not restricted. Otherwise, the chart adds only DNS, so allow the nodes, the API servers,
  # the database, the OIDC provider and the notification receivers.
  egress: []

serviceMonitor:
  enabled: false
  labels: {}
  # Added to the endpoint. Set the credentials here (basicAuth or authorization), and tlsConfig if web.tls is true.
  endpoint:
    interval: 1m

prometheusRule:
  enabled: false
  labels: {}
  # The language of the annotations: en or zh.
  language: en
  # Alert for each certificate, node and replica, with their labels, instead of once for a cluster.
  perCertificate: false

resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { memory: 1Gi }

podSecurityContext:
  runAsNonRoot: true
  # ssh needs a passwd entry, and the image has one for this user.
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  # Keeps the kubelet from adding group permissions to every file at each mount.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# A probe without a handler requests /healthz or /readyz. Use tcpSocket if web.yaml requires client certificates.
startupProbe: { periodSeconds: 2, timeoutSeconds: 10, failureThreshold: 150 }
livenessProbe: { periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6 }
readinessProbe: { periodSeconds: 10, timeoutSeconds: 10 }

extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
# Without podAntiAffinity, the replicas prefer different nodes and zones.
affinity: {}
# A constraint without a labelSelector selects the replicas.
topologySpreadConstraints: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
hostAliases: []
dnsConfig: {}
