{{- if .Values.ingress.enabled }}
{{- $host := required "ingress.enabled requires ingress.host" .Values.ingress.host }}
{{- /* ingress-nginx ignores the Service's appProtocol. */}}
{{- $defaults := ternary (dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS") dict .Values.web.tls }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "perennial.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
  annotations: {{- mergeOverwrite $defaults (.Values.ingress.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $host }}]
      {{- with .Values.ingress.tlsSecretName }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: {{ quote .Values.ingress.path }}
            pathType: Prefix
            backend:
              service:
                name: {{ include "perennial.name" . }}
                port: { name: web }
{{- end }}
