# kubeasz: systemd units, one CA for everything, and one API server pair in three roles.
id: kubeasz
title: kubeasz
extends: units
recognise:
  all: [/etc/kubernetes/ssl/ca.pem]
  # A worker has only the last file, which configures its proxy for the API servers.
  any: [/etc/kubernetes/ssl/aggregator-proxy.pem, /etc/kubernetes/ssl/aggregator-proxy-key.pem, /etc/kube-lb/conf/kube-lb.conf]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml]

certificates:
  # Calico's etcd client. The CNI plugin and calicoctl read these files on every call. Calico's pods load the Secret instead.
  - name: calico
    certificate: /etc/calico/ssl/calico.pem
    key: /etc/calico/ssl/calico-key.pem
    authority: ca
    optional: true
    commonNames: []
    organizations: []
    usages: [clientAuth]
secretCopies: [{ namespace: kube-system, name: calico-etcd-secrets }]

externalCopies: ["~/.kube/config and /etc/kubeasz where ezctl runs"]
rotationCommand: ezctl kca-renew CLUSTER
