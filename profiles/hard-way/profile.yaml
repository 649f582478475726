# "Kubernetes the hard way" and guides after it: units of systemd, certificates made by hand with openssl or cfssl.
id: hard-way
title: Kubernetes the hard way
extends: units
recognise:
  any: [/var/lib/kubernetes/kube-api-server.crt, /var/lib/kubernetes/kubernetes.pem]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml]
params:
  adminKubeconfig: /var/lib/kubernetes/admin.kubeconfig
kubeconfigs:
  - name: admin.conf
    path: "{adminKubeconfig}"
    # The guide copies it to the home of the user who logs in.
    otherPaths: [/root/admin.kubeconfig, /root/.kube/config]
    authority: ca
    optional: true
    commonNames: []
    organizations: []
copies:
  files: [/root/admin.kubeconfig, /root/.kube/config, "/home/*/admin.kubeconfig", "/home/*/.kube/config"]
externalCopies: ["~/.kube/config where kubectl runs"]
