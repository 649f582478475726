# Optional. With reader.yaml and port-forward.yaml, it lets Perennial repair webhooks and aggregated APIs, and approve the serving
# CSRs of kubelets. Anyone who can change Secrets, workloads and webhooks can become an administrator of the cluster.
#
#   kubectl create clusterrolebinding perennial-repair --clusterrole perennial-repair --user USER
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perennial-repair
rules:
  # The certificate, and the CA bundles that trust it.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, patch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [get, patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, patch]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    verbs: [get, patch]
  # Restarts.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [get, watch, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, watch, patch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # The dry runs that verify a repaired admission webhook.
  - apiGroups: [""]
    resources: [configmaps, pods, secrets]
    verbs: [create]
  # CSRs.
  - apiGroups: [certificates.k8s.io]
    resources: [certificatesigningrequests]
    verbs: [get]
  - apiGroups: [certificates.k8s.io]
    resources: [certificatesigningrequests/approval]
    verbs: [update]
  - apiGroups: [certificates.k8s.io]
    resources: [signers]
    resourceNames: [kubernetes.io/kubelet-serving]
    verbs: [approve]
