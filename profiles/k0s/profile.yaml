# k0s: every certificate is made anew whenever a controller starts.
id: k0s
title: k0s
recognise:
  any: [/var/lib/k0s/pki, /etc/k0s/k0s.yaml, /etc/systemd/system/k0scontroller.service, /etc/systemd/system/k0sworker.service]
  none: [/etc/kubernetes/manifests/kube-apiserver.yaml, /etc/kubernetes/manifests/etcd.yaml, /etc/kubernetes/pki/ca.crt]
certificateFiles:
  - /var/lib/k0s/pki/*.crt
  - /var/lib/k0s/pki/etcd/*.crt
  - /var/lib/k0s/pki/*.conf
  - /var/lib/k0s/kubelet/pki/*-current.pem
  - /var/lib/k0s/kubelet.conf
kubeconfig: /var/lib/k0s/pki/admin.conf
expects: /var/lib/k0s/pki/ca.crt
dataDirectory:
  path: /var/lib/k0s
  setIn: [/etc/systemd/system/k0scontroller.service, /etc/systemd/system/k0sworker.service]
exceptions:
  # The kubelet rotates this one only while it is valid.
  - paths: [/var/lib/k0s/kubelet/pki/kubelet-client-current.pem]
    procedures: [{ for: rejoin, on: admin, run: ["k0s token create --role=worker"] }]
  # k0s has no command for its CA. A controller generates a new one if the files are missing.
  - paths: [/var/lib/k0s/pki/ca.crt]
    procedures:
      - for: regenerate-authority
        on: node
        run: ["mkdir -m 700 /var/lib/k0s/pki.old", "systemctl stop k0scontroller", "mv /var/lib/k0s/pki/ca.crt /var/lib/k0s/pki/ca.key /var/lib/k0s/pki/sa.pub /var/lib/k0s/pki/sa.key /var/lib/k0s/pki.old/", "systemctl start k0scontroller"]
owner:
  renews: at-start
  unit: k0scontroller
  names: { file: /etc/k0s/k0s.yaml, setting: spec.api.sans }
  procedures:
    - { for: all, on: node, run: ["systemctl restart k0scontroller"] }
  order: one-at-a-time
  stale: [/root/.kube/config]
agents:
  recognise: { any: [/var/lib/k0s/kubelet.conf], none: [/var/lib/k0s/pki/server.crt] }
  owner:
    renews: while-running
    unit: k0sworker
    procedures: [{ for: all, on: node, run: ["systemctl restart k0sworker"] }]
    stale: []
