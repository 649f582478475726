{{- /* With `helm upgrade --reuse-values`, the values that an older chart did not have are missing. */}}
{{- $budget := .Values.podDisruptionBudget | default dict }}
{{- if and (dig "enabled" true $budget) (gt (int .Values.replicaCount) 1) }}
apiVersion: policy/{{ ternary "v1" "v1beta1" (semverCompare ">=1.21-0" .Capabilities.KubeVersion.Version) }}
kind: PodDisruptionBudget
metadata:
  name: {{ include "perennial.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ dig "maxUnavailable" 1 $budget }}
  selector:
    matchLabels: {{- include "perennial.selectorLabels" . | nindent 6 }}
{{- end }}
