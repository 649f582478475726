{{- if (.Values.networkPolicy).enabled }}
{{- /* Kubernetes takes an empty list to mean all sources. */}}
{{- if not .Values.networkPolicy.from }}
{{- fail "networkPolicy.enabled requires networkPolicy.from" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "perennial.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "perennial.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - ports: [{ port: 9793, protocol: TCP }]
      from: {{- toYaml .Values.networkPolicy.from | nindent 8 }}
  {{- with .Values.networkPolicy.egress }}
  egress:
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
