# Optional. Lets Perennial read the certificate that each pod of a webhook or an aggregated API serves. Without it, the pods are
# reported as not checked. A port-forward reaches any port of a pod and bypasses network policies, so bind this role only in the
# namespaces of those pods.
#
#   kubectl create rolebinding perennial-port-forward --clusterrole perennial-port-forward --user USER --namespace NAMESPACE
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perennial-port-forward
rules:
  # A WebSocket starts with a GET request. Newer API servers also require the verb create for it.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
