# Clusters that TKEStack (1.2.5 and later) has made: the global one and standalone ones. Their nodes are kubeadm's, with a platform above.
# Sources: tkestack/tke pkg/platform/provider/baremetal (constants, cluster, phases), cmd/tke-installer; see README.md.
id: tkestack
title: TKEStack
extends: kubeadm

params:
  # What the operator says of the platform's version: `--set tkeVersion=1.2.6`.
  tkeVersion: unknown
  # The namespace of the platform's own components in the global cluster.
  tkeNamespace: tke

# Files that the platform writes on every machine of a cluster, and on masters only.
markerFiles:
  - "/etc/sysctl.d/99-tke.conf"
  - "/etc/modules-load.d/tke.conf"
  - "{kubernetesDir}/known_tokens.csv"

platform: tkestack

# Copies that only the API holds. `role: global`: in the cluster that the platform itself runs in.
apiCopies:
  - name: tke-certs
    of: apiserver-etcd-client
    role: global
    store: config-map
    namespace: "{tkeNamespace}"
    object: certs
    certificate: etcd.crt
    key: etcd.key
  - name: cluster-credential
    of: apiserver-etcd-client
    store: cluster-credential
    namespace: null
    object: null
    certificate: etcdAPIClientCert
    key: etcdAPIClientKey
