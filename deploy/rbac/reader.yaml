# Lets a user run perennial check and perennial verify with a kubeconfig. It permits no writes, but it permits reading all Secrets,
# including private keys and tokens. To avoid that, use reader-without-secrets.yaml.
#
#   kubectl create clusterrolebinding perennial-reader --clusterrole perennial-reader --user USER
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perennial-reader
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps, namespaces, services]
    verbs: [get, list]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [list]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [list]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    verbs: [list]
  # The objects that use a Secret or ConfigMap. A certificate that nothing uses raises no alert.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [list]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list]
  - apiGroups: [gateway.networking.k8s.io, networking.istio.io]
    resources: [gateways]
    verbs: [list]
  # The time at which cert-manager renews each certificate.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [list]
  # The pending CSRs of kubelets, and the addresses that they are compared with.
  - apiGroups: [certificates.k8s.io]
    resources: [certificatesigningrequests]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [kubernetes]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
