# shellcheck shell=bash
# Completes a cluster with kubeasz's layout. Its units have started with the hosts.

install_with_systemd() {
  local host
  wait_for "the API servers are ready" 180 each "$CONTROL" api_is_ready
  wait_for "the endpoint leads to the API" 30 kube get --raw /readyz
  kube create clusterrolebinding kubernetes-crb --clusterrole system:kubelet-api-admin --user kubernetes >/dev/null
  wait_for "the nodes are Ready" 120 each "$NODES" node_is_ready
  # kubeasz sets neither kubeadm's labels nor its taint.
  for host in ${NODES#"$CONTROL"}; do kube label node "$host" kubernetes.io/role=node; done >/dev/null
  for host in $CONTROL; do
    kube label node "$host" kubernetes.io/role=master
    [ "$NODES" = "$CONTROL" ] || kube cordon "$host"
  done >/dev/null
  apply_calico_secret "$WORK/deploy"
  calico_workloads | kube apply -f - >/dev/null
}
