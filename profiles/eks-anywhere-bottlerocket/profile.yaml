# EKS Anywhere on Bottlerocket: kubeadm runs in it, but the system keeps nothing where it is mounted elsewhere.
id: eks-anywhere-bottlerocket
title: EKS Anywhere on Bottlerocket
recognise: [/var/lib/kubeadm/pki]
certificateFiles: [/var/lib/kubeadm/pki/*.crt, /var/lib/kubeadm/pki/etcd/*.crt, /var/lib/kubeadm/*.conf, /var/lib/kubelet/pki/*-current.pem]
owner:
  renews: with-upgrade
  procedures: []
  stale: []
