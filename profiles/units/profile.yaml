# Control planes that systemd runs, whoever set them up: kubeasz, "Kubernetes the hard way", guides with cfssl or openssl.
# What a process names by its flags, or in a file of configuration, is there, under kubeadm's name for its role; nothing else is.
# An empty list of names or organizations takes whatever the certificate has.
id: units
title: a control plane of systemd units
extends: kubeadm
processes: units
recognise: { any: [] }
# Paths are where kubeasz and the guides put what the flags name: many nodes are asked for these first.
params:
  pkiDir: "{kubernetesDir}/ssl"
  adminKubeconfig: /root/.kube/config

authorities:
  - name: ca
    certificate: "{pkiDir}/ca.pem"
    key: "{pkiDir}/ca-key.pem"
    flags:
      - { of: kube-apiserver, certificate: client-ca-file }
      - { of: kubelet, certificate: client-ca-file }
  - name: etcd-ca
    certificate: "{pkiDir}/etcd-ca.pem"
    key: "{pkiDir}/etcd-ca-key.pem"
    givenKey: "{etcdCaKey}"
    part: etcd
    flags:
      - { of: etcd, certificate: trusted-ca-file }
      - { of: etcd, certificate: peer-trusted-ca-file }
      - { of: kube-apiserver, certificate: etcd-cafile }
  - name: front-proxy-ca
    certificate: "{pkiDir}/front-proxy-ca.pem"
    key: "{pkiDir}/front-proxy-ca-key.pem"
    flags:
      - { of: kube-apiserver, certificate: requestheader-client-ca-file }

certificates:
  - name: apiserver
    certificate: "{pkiDir}/kubernetes.pem"
    key: "{pkiDir}/kubernetes-key.pem"
    authority: ca
    commonNames: []
    organizations: []
    usages: [serverAuth]
    names: apiserver
    flags: { of: kube-apiserver, certificate: tls-cert-file, key: tls-private-key-file }
  - name: apiserver-etcd-client
    certificate: "{pkiDir}/kubernetes.pem"
    key: "{pkiDir}/kubernetes-key.pem"
    authority: etcd-ca
    commonNames: []
    organizations: []
    usages: [clientAuth]
    flags: { of: kube-apiserver, certificate: etcd-certfile, key: etcd-keyfile }
  - name: apiserver-kubelet-client
    certificate: "{pkiDir}/kubernetes.pem"
    key: "{pkiDir}/kubernetes-key.pem"
    authority: ca
    commonNames: []
    organizations: []
    usages: [clientAuth]
    flags: { of: kube-apiserver, certificate: kubelet-client-certificate, key: kubelet-client-key }
  - name: front-proxy-client
    certificate: "{pkiDir}/aggregator-proxy.pem"
    key: "{pkiDir}/aggregator-proxy-key.pem"
    authority: front-proxy-ca
    commonNames: []
    organizations: []
    usages: [clientAuth]
    flags: { of: kube-apiserver, certificate: proxy-client-cert-file, key: proxy-client-key-file }
  - name: etcd-server
    certificate: "{pkiDir}/etcd.pem"
    key: "{pkiDir}/etcd-key.pem"
    authority: etcd-ca
    part: etcd
    commonNames: []
    organizations: []
    usages: [serverAuth]
    names: etcd-server
    flags: { of: etcd, certificate: cert-file, key: key-file }
  - name: etcd-peer
    certificate: "{pkiDir}/etcd.pem"
    key: "{pkiDir}/etcd-key.pem"
    authority: etcd-ca
    part: etcd
    commonNames: []
    organizations: []
    usages: [serverAuth, clientAuth]
    names: etcd-peer
    flags: { of: etcd, certificate: peer-cert-file, key: peer-key-file }
  - name: controller-manager-server
    certificate: "{pkiDir}/kube-controller-manager.pem"
    key: "{pkiDir}/kube-controller-manager-key.pem"
    authority: ca
    commonNames: []
    organizations: []
    usages: [serverAuth]
    flags: { of: kube-controller-manager, certificate: tls-cert-file, key: tls-private-key-file }
  - name: scheduler-server
    certificate: "{pkiDir}/kube-scheduler.pem"
    key: "{pkiDir}/kube-scheduler-key.pem"
    authority: ca
    commonNames: []
    organizations: []
    usages: [serverAuth]
    flags: { of: kube-scheduler, certificate: tls-cert-file, key: tls-private-key-file }
  - name: kubelet-server
    certificate: "{pkiDir}/kubelet.pem"
    key: "{pkiDir}/kubelet-key.pem"
    authority: ca
    commonNames: []
    organizations: []
    usages: [serverAuth]
    flags: { of: kubelet, certificate: tls-cert-file, key: tls-private-key-file }

kubeconfigs:
  # Guides leave the administrator's login in the home of root.
  - name: admin.conf
    path: "{adminKubeconfig}"
    authority: ca
    optional: true
    commonNames: []
    organizations: []
  - name: controller-manager.conf
    path: "{kubernetesDir}/kube-controller-manager.kubeconfig"
    authority: ca
    commonNames: ["system:kube-controller-manager"]
    organizations: []
    flags: { of: kube-controller-manager, certificate: kubeconfig }
  - name: scheduler.conf
    path: "{kubernetesDir}/kube-scheduler.kubeconfig"
    authority: ca
    commonNames: ["system:kube-scheduler"]
    organizations: []
    flags: { of: kube-scheduler, certificate: kubeconfig }
  - name: kubelet.conf
    path: "{kubernetesDir}/kubelet.kubeconfig"
    authority: ca
    role: kubelet
    commonNames: ["system:node:{node}"]
    organizations: []
    writes: [{ organizations: ["system:nodes"] }]
    flags: { of: kubelet, certificate: kubeconfig }
  - name: proxy.conf
    path: "{kubernetesDir}/kube-proxy.kubeconfig"
    authority: ca
    commonNames: ["system:kube-proxy"]
    organizations: []
    flags: { of: kube-proxy, certificate: kubeconfig }

consumers:
  - name: etcd
    manifest: "{manifestsDir}/etcd.yaml"
    reads: [etcd-server, etcd-peer]
  - name: kube-apiserver
    manifest: "{manifestsDir}/kube-apiserver.yaml"
    reads: [apiserver, apiserver-etcd-client, apiserver-kubelet-client, front-proxy-client]
  - name: kube-controller-manager
    manifest: "{manifestsDir}/kube-controller-manager.yaml"
    reads: [controller-manager.conf, controller-manager-server]
  - name: kube-scheduler
    manifest: "{manifestsDir}/kube-scheduler.yaml"
    reads: [scheduler.conf, scheduler-server]
  - name: kube-proxy
    manifest: "{manifestsDir}/kube-proxy.yaml"
    reads: [proxy.conf]
