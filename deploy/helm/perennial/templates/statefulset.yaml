{{- if and (gt (int .Values.replicaCount) 1) (not .Values.database.secretName) }}
{{- fail "more than one replica requires PostgreSQL: set database.secretName" }}
{{- end }}
{{- if not (or .Values.web.tls .Values.web.trustedProxies) }}
{{- fail "web.tls=false requires a reverse proxy that terminates TLS: set web.trustedProxies" }}
{{- end }}
{{- $url := include "perennial.externalUrl" . }}
{{- if not (or .Values.web.tls (hasPrefix "https://" $url)) }}
{{- fail "web.tls=false requires the proxy's https:// URL: set web.externalUrl, or enable the Ingress" }}
{{- end }}
{{- if and (hasPrefix "http://" $url) (not (regexMatch `^http://(localhost|127[.0-9]+|\[::1\])([:/]|$)` $url)) }}
{{- fail "web.externalUrl must start with https://" }}
{{- end }}
{{- if not (or .Values.clusters.secretNames .Values.ownCluster.enabled) }}
{{- fail "there are no clusters: set clusters.secretNames or ownCluster.enabled" }}
{{- end }}
{{- $secrets := dict "ssh" .Values.ssh.secretName "web" .Values.web.secretName "notify" .Values.notify.secretName "database" .Values.database.secretName -}}
# In a StatefulSet, a new pod starts only after the old one has stopped, and has the same host name and volume.
# It can therefore tell that the old pod's runs have ended, and take over their locks.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "perennial.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ include "perennial.name" . }}
  podManagementPolicy: Parallel
  {{- with .Values.updateStrategy }}
  updateStrategy: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels: {{- include "perennial.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "perennial.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: {{ .Values.ownCluster.enabled }}
      {{- if .Values.ownCluster.enabled }}
      serviceAccountName: {{ include "perennial.name" . }}
      {{- end }}
      enableServiceLinks: false
      # Makes the sandbox process PID 1. It reaps the ssh processes that outlive their parents.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "runtimeClassName" "hostAliases" "dnsConfig" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      affinity: {{- include "perennial.affinity" . | nindent 8 }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- include "perennial.topologySpreadConstraints" . | nindent 8 }}
      {{- end }}
      containers:
        - name: perennial
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: {{- include "perennial.args" . | nindent 12 }}
          env:
            - { name: HOME, value: /home/perennial }
            # Stores the journals on the volume.
            - { name: XDG_STATE_HOME, value: /var/lib/perennial/journals }
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: web, containerPort: 9793 }
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          {{- range $probe, $path := dict "startupProbe" "/healthz" "livenessProbe" "/healthz" "readinessProbe" "/readyz" }}
          {{ $probe }}: {{- include "perennial.probe" (dict "root" $ "settings" (get $.Values $probe | default dict) "path" $path) | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: state, mountPath: /var/lib/perennial }
            - { name: tmp, mountPath: /tmp }
            - { name: clusters, mountPath: /etc/perennial/clusters, readOnly: true }
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - name: {{ $name }}
              mountPath: {{ ternary "/home/perennial/.ssh" (printf "/etc/perennial/%s" $name) (eq $name "ssh") }}
              readOnly: true
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      # 288 is mode 0440. Secret files with the default mode, 0644, are refused.
      volumes:
        - name: tmp
          emptyDir: {}
        - name: clusters
          projected:
            defaultMode: 288
            sources:
              {{- range .Values.clusters.secretNames }}
              - secret: { name: {{ quote . }} }
              {{- end }}
              {{- if .Values.ownCluster.enabled }}
              - configMap: { name: {{ include "perennial.name" . }}-own-cluster }
              {{- end }}
        {{- range $name, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          secret: { secretName: {{ quote $secret }}, defaultMode: 288 }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.persistence.storageClassName }}
        storageClassName: {{ quote .Values.persistence.storageClassName }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
