{{/* A StatefulSet's name has at most 52 characters. */}}
{{- define "perennial.name" -}}
{{- ternary .Release.Name (printf "%s-perennial" .Release.Name) (contains "perennial" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "perennial.selectorLabels" -}}
app.kubernetes.io/name: perennial
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "perennial.labels" -}}
{{ include "perennial.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "perennial.scheme" -}}
{{ ternary "https" "http" .Values.web.tls }}
{{- end }}

{{- define "perennial.externalUrl" -}}
{{- if .Values.web.externalUrl }}
{{- .Values.web.externalUrl }}
{{- else if .Values.ingress.enabled }}
{{- printf "https://%s%s" .Values.ingress.host .Values.ingress.path }}
{{- end }}
{{- end }}

{{/* Takes the root context, the probe's settings and its default path. */}}
{{- define "perennial.probe" -}}
{{- $probe := deepCopy .settings }}
{{- if not (or $probe.httpGet $probe.tcpSocket $probe.exec) }}
{{- $_ := set $probe "httpGet" (dict "path" .path "port" "web" "scheme" (include "perennial.scheme" .root | upper)) }}
{{- end }}
{{- toYaml $probe }}
{{- end }}

{{- define "perennial.args" -}}
- serve
- /etc/perennial/clusters
- --listen=0.0.0.0:9793
- --state-dir=/var/lib/perennial/serve
- --web-config=/etc/perennial/web/web.yaml
- --wait-for-runs
{{- if .Values.notify.secretName }}
- --notify=/etc/perennial/notify/notify.yaml
{{- end }}
{{- if .Values.database.secretName }}
- --database=/etc/perennial/database/url
{{- end }}
{{- $options := dict
  "external-url" (include "perennial.externalUrl" .)
  "selector" .Values.clusters.selector
  "scan-interval" .Values.scans.interval
  "scan-concurrency" .Values.scans.concurrency
  "max-automatic-runs" .Values.automaticRenewals.maxConcurrent }}
{{- range $name, $value := $options }}
{{- if $value }}
- {{ printf "--%s=%v" $name $value | quote }}
{{- end }}
{{- end }}
{{- range .Values.web.trustedProxies }}
- {{ printf "--trusted-proxy=%s" . | quote }}
{{- end }}
{{- range .Values.automaticRenewals.waves }}
- {{ printf "--wave=%s" . | quote }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{/* A spread constraint for zones would make the scheduler ignore all nodes without a zone, so the default is an anti-affinity. */}}
{{- define "perennial.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
{{- $selector := dict "matchLabels" (include "perennial.selectorLabels" . | fromYaml) }}
{{- $terms := list }}
{{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
{{- $terms = append $terms (dict "weight" $weight "podAffinityTerm" (dict "topologyKey" $key "labelSelector" $selector)) }}
{{- end }}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $terms) }}
{{- end }}
{{- toYaml $affinity }}
{{- end }}

{{- define "perennial.topologySpreadConstraints" -}}
{{- $selector := dict "matchLabels" (include "perennial.selectorLabels" . | fromYaml) }}
{{- $constraints := list }}
{{- range .Values.topologySpreadConstraints }}
{{- $constraints = append $constraints (set (deepCopy .) "labelSelector" (dig "labelSelector" $selector .)) }}
{{- end }}
{{- toYaml $constraints }}
{{- end }}
