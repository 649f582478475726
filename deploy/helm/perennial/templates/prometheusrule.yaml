{{- if .Values.prometheusRule.enabled }}
{{- $rules := ternary "rules-per-cluster" "rules" (not .Values.prometheusRule.perCertificate) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "perennial.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (include "perennial.labels" . | fromYaml) .Values.prometheusRule.labels | toYaml | nindent 4 }}
spec: {{- .Files.Get (printf "files/%s-%s.yaml" $rules .Values.prometheusRule.language) | nindent 2 }}
{{- end }}
