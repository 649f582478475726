{{- if .Values.ownCluster.enabled }}
{{- $name := include "perennial.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
{{- range .Values.ownCluster.clusterRoles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s:%s:%s" $.Release.Namespace $name . | quote }}
  labels: {{- include "perennial.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote . }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace }} }
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-own-cluster
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
data:
  {{ .Values.ownCluster.name }}.yaml: |
    apiVersion: perennial/v1
    kind: Cluster
    name: {{ quote .Values.ownCluster.name }}
    labels: {{ toJson .Values.ownCluster.labels }}
    kubeconfig: own-cluster.kubeconfig
  # The token is read for each scan, because the kubelet rotates it.
  own-cluster.kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: own
    contexts:
      - { name: own, context: { cluster: own, user: own } }
    clusters:
      - name: own
        cluster:
          server: https://kubernetes.default.svc
          certificate-authority: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
    users:
      - { name: own, user: { tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token } }
{{- end }}
