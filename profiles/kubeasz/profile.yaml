# kubeasz: units of systemd, one CA for everything, one pair of the API server in three roles.
id: kubeasz
title: kubeasz
extends: units
recognise:
  all: [/etc/kubernetes/ssl/kubernetes.pem, /etc/kubernetes/ssl/aggregator-proxy.pem]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml]
# What this node's files do not reach.
externalCopies: ["~/.kube/config and /etc/kubeasz where ezctl runs", "Secret kube-system/calico-etcd-secrets", /etc/calico/ssl]
