# shellcheck shell=bash
# Clients of the cluster's API and etcd. They use m1's credentials.

# kubectl as the administrator, through the load balancer. LIMIT is the timeout in seconds.
kube() { net timeout "${LIMIT:-20}" "$WORK/local/bin/kubectl" --kubeconfig "$WORK/kubeconfig" --cache-dir "$WORK/cache" "$@"; }

# kube_at HOST ARG...: uses the API server of that host.
kube_at() { kube --server "https://$(url_host "$1"):6443" "${@:2}"; }

etcd_endpoints() {
  local host endpoints=
  for host in $CONTROL; do endpoints+=,https://$(url_host "$host"):2379; done
  echo "${endpoints#,}"
}

etcd_client() {
  net timeout "${LIMIT:-20}" "$WORK/local/bin/etcdctl" --endpoints "$(etcd_endpoints)" --cacert "$(stored m1 etcd/ca.crt)" \
    --cert "$(stored m1 etcd/healthcheck-client.crt)" --key "$(stored m1 etcd/healthcheck-client.key)" "$@"
}

# run_load SECONDS
run_load() {
  local host servers=()
  for host in $CONTROL; do servers+=("$host=$(host_address "$host")"); done
  if has_kube_lb; then
    NETWORK_PID=$(host_pid "${NODES##* }")
    export LOAD_ADDRESS=127.0.0.1
  elif [ -f "$WORK/endpoint" ]; then
    export LOAD_ADDRESS=$GATEWAY
  fi
  exec_tool load "$WORK/kubeconfig" "$1" "$(stored m1 etcd/healthcheck-client.crt)" "$(stored m1 etcd/healthcheck-client.key)" "${servers[@]}"
}

# query_client APP PATH: queries the newest pod of an in-cluster client (tool/workloads.go).
query_client() {
  local pod
  pod=$(kube -n clients get pods -l "app=$1" --sort-by .metadata.creationTimestamp -o name) &&
    kube get --raw "/api/v1/namespaces/clients/pods/${pod##*/}:8080/proxy/$2"
}

legacy_token() { kube -n clients get secret legacy -o jsonpath='{.data.token}' | base64 -d; }

business_pods() {
  local status='.status.containerStatuses[0]'
  kube -n shop get pods -o jsonpath="{range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp} {$status.ready} {$status.containerID}{\"\\n\"}{end}"
}
