{{- if .Values.ownCluster.enabled }}
{{- $name := include "perennial.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "perennial.labels" . | nindent 4 }}
{{- /* A release that selects existing roles must not gain access to Secrets by default. */}}
{{- $roles := .Values.ownCluster.roles | default (ternary list (list "reader") (kindIs "slice" .Values.ownCluster.clusterRoles)) }}
{{- if has "repair" $roles }}
{{- $roles = concat $roles (list "reader" "port-forward") }}
{{- end }}
{{- range uniq $roles }}
{{- $role := printf "%s:%s:chart:%s" $.Release.Namespace $name . | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "perennial.labels" $ | nindent 4 }}
rules: {{- (printf "files/role-%s.yaml" . | $.Files.Get | fromYaml).rules | toYaml | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "perennial.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace }} }
{{- end }}
{{- range .Values.ownCluster.clusterRoles }}
{{- /* Every cluster has cluster-admin. `helm template` has no connection, and finds neither role. */}}
{{- $rbac := "rbac.authorization.k8s.io/v1" }}
{{- if and (not (lookup $rbac "ClusterRole" "" .)) (lookup $rbac "ClusterRole" "" "cluster-admin") }}
{{- fail (printf "the ClusterRole %s does not exist: create it, or replace ownCluster.clusterRoles with ownCluster.roles" .) }}
{{- end }}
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
