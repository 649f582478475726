# shellcheck shell=bash
# A substitute for Calico with its etcd datastore. The pods load the Secret once, and are Ready only while etcd accepts them.

CALICO_PODS=(-n kube-system -l 'k8s-app in (calico-node, calico-kube-controllers)')

write_calicoctl_config() {
  mkdir -p "$1/$CALICO_SSL"
  cat >"$1/etc/calico/calicoctl.cfg" <<YAML
apiVersion: projectcalico.org/v3
kind: CalicoAPIConfig
spec:
  datastoreType: etcdv3
  etcdEndpoints: "$(etcd_endpoints)"
  etcdCACertFile: $SSL/ca.pem
  etcdCertFile: /$CALICO_SSL/calico.pem
  etcdKeyFile: /$CALICO_SSL/calico-key.pem
YAML
}

# apply_calico_secret DIRECTORY
apply_calico_secret() {
  kube -n kube-system create secret generic calico-etcd-secrets --dry-run=client -o yaml \
    --from-file=etcd-{ca="$1/ca.pem",cert="$1/calico.pem",key="$1/calico-key.pem"} |
    kube apply --server-side --force-conflicts -f - >/dev/null
}

# The controller does not use the host's network, where calico-node has the port of the probe.
calico_workloads() {
  calico_workload DaemonSet calico-node 'updateStrategy: {type: RollingUpdate}' true
  calico_workload Deployment calico-kube-controllers 'strategy: {type: Recreate}' false
  cat <<YAML
apiVersion: policy/$([ "$MINOR" -gt 20 ] && echo v1 || echo v1beta1)
kind: PodDisruptionBudget
metadata: {name: calico-kube-controllers, namespace: kube-system}
spec: {maxUnavailable: 1, selector: {matchLabels: {k8s-app: calico-kube-controllers}}}
YAML
}

# calico_workload KIND NAME STRATEGY HOST_NETWORK
calico_workload() {
  cat <<YAML
apiVersion: apps/v1
kind: $1
metadata: {name: $2, namespace: kube-system}
spec:
  $3
  selector: {matchLabels: {k8s-app: $2}}
  template:
    metadata: {labels: {k8s-app: $2}}
    spec:
      hostNetwork: $4
      containers:
      - name: $2
        image: $REGISTRY/tool:1
        command: [/ha-tool, monitor, /calico-secrets, "$(etcd_endpoints)"]
        readinessProbe: {httpGet: {path: /try, port: 8080}, periodSeconds: 3, timeoutSeconds: 10}
        volumeMounts: [{name: etcd-certs, mountPath: /calico-secrets}]
      volumes:
      - name: etcd-certs
        secret:
          secretName: calico-etcd-secrets
          items: [{key: etcd-ca, path: etcd-ca.crt}, {key: etcd-cert, path: etcd.crt}, {key: etcd-key, path: etcd.key}]
---
YAML
}

# expire_calico_secret NOT_AFTER [CA]: must run before the nodes' files expire, because it needs the API.
expire_calico_secret() {
  local copy=$WORK/calico-secret
  cp -rT "$WORK/m1/$CALICO_SSL" "$copy"
  redate leaves 365 "$1" "$copy/calico.pem"
  [ -z "$2" ] || redate cas 3650 "$1" "$copy/ca.pem"
  apply_calico_secret "$copy"
}

restart_calico() { LIMIT=90 kube delete pods "${CALICO_PODS[@]}" >/dev/null; }
