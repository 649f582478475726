# kOps: a node gets its certificates when it is made.
id: kops
title: kOps
recognise: [/etc/kubernetes/manifests/kube-apiserver.manifest, /opt/kops/conf/kube_env.yaml]
certificateFiles:
  - /srv/kubernetes/*.crt
  - /srv/kubernetes/*/*.crt
  - /etc/kubernetes/kops-controller/*.crt
  - /etc/kubernetes/pki/*/*.crt
  - /var/lib/kube*/kubeconfig
manifests: [/etc/kubernetes/manifests]
owner:
  renews: with-upgrade
  procedures:
    - { for: all, on: admin, run: ["kops rolling-update cluster --force --yes"] }
    # A regular update validates and drains through the API. Current versions accept "master" as an alias of "control-plane".
    - { for: api-down, on: admin, run: ["kops rolling-update cluster --instance-group-roles=master --cloudonly --force --yes"] }
  order: one-at-a-time
  stale: []
