# RKE 1: containers of docker, made by the rke command from another machine.
id: rke
title: RKE
recognise:
  any: [/etc/kubernetes/ssl/kube-ca.pem, /opt/rke/etc/kubernetes/ssl/kube-ca.pem]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml, /etc/kubernetes/manifests/etcd.yaml, /etc/kubernetes/pki/ca.crt]
certificateFiles: [/etc/kubernetes/ssl/*.pem, /opt/rke/etc/kubernetes/ssl/*.pem]
exceptions:
  - paths:
      - /etc/kubernetes/ssl/kube-ca.pem
      - /etc/kubernetes/ssl/kube-apiserver-requestheader-ca.pem
      - /opt/rke/etc/kubernetes/ssl/kube-ca.pem
      - /opt/rke/etc/kubernetes/ssl/kube-apiserver-requestheader-ca.pem
    procedures: [{ for: new-authority, on: cluster.yml, run: ["rke cert rotate --rotate-ca --config cluster.yml"] }]
owner:
  renews: on-command
  procedures:
    - { for: all, on: cluster.yml, run: ["rke cert rotate --config cluster.yml"] }
  stale: [kube_config_cluster.yml]
