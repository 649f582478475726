# OpenShift 4: operators renew; what lies on a master are extracts of Secrets.
id: openshift
title: OpenShift
recognise:
  any: [/etc/kubernetes/static-pod-resources, /etc/machine-config-daemon]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml, /etc/kubernetes/manifests/etcd.yaml, /etc/kubernetes/pki/ca.crt]
certificateFiles:
  - /etc/kubernetes/static-pod-resources/kube-apiserver-certs/secrets/*/tls.crt
  - /etc/kubernetes/static-pod-resources/kube-controller-manager-certs/secrets/*/tls.crt
  - /etc/kubernetes/static-pod-resources/kube-scheduler-certs/secrets/*/tls.crt
  - /etc/kubernetes/static-pod-resources/etcd-certs/secrets/*/*.crt
  - /var/lib/kubelet/pki/kubelet-client-current.pem
  - /var/lib/kubelet/pki/kubelet-server-current.pem
owner:
  renews: while-running
  procedures:
    - { for: after-outage, on: admin, run: ["oc get csr", "oc adm certificate approve NAME"] }
  stale: []
