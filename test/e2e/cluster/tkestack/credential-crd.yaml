# ClusterCredential in the global cluster of a standalone cluster, where no platform API runs.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: clustercredentials.platform.tkestack.io }
spec:
  group: platform.tkestack.io
  scope: Cluster
  names: { plural: clustercredentials, singular: clustercredential, kind: ClusterCredential }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
