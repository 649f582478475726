# Talos: the system renews its own leafs at half their life. It writes kubeadm's /etc/kubernetes/pki/ca.crt, too.
id: talos
title: Talos
recognise:
  any: [/system/secrets/kubernetes, /system/secrets/kubelet, /system/secrets/etcd]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml, /etc/kubernetes/manifests/etcd.yaml]
certificateFiles:
  - /system/secrets/kubernetes/*/*.crt
  - /system/secrets/kubernetes/*/kubeconfig
  - /system/secrets/etcd/*.crt
  - /var/lib/kubelet/pki/*-current.pem
owner:
  renews: while-running
  procedures:
    - { for: kubeconfig, on: admin, run: ["talosctl kubeconfig"] }
  stale: ["~/.talos/config"]
