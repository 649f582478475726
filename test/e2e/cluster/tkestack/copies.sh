# shellcheck shell=bash
# The copies of certificates in the API, and the pods that load them. A PKI argument is a directory with kubeadm's layout.

CREDENTIALS=/apis/platform.tkestack.io/v1/clustercredentials
PLATFORM=tke/tke-platform-api
PROMETHEUS=monitoring/prometheus

require_tkestack() {
  require_running
  [ -f "$TKE/cluster" ] || die "the cluster in $WORK is not a TKEStack cluster; run 'tkestack.sh up' first"
}

cluster_name() { cat "$TKE/cluster"; }
is_global() { [ "$(cluster_name)" = global ]; }
credential_name() { if is_global; then echo cc-global; else echo cc-standalone; fi; }

# kubectl for the cluster that has the ClusterCredentials.
kube_platform() { if is_global; then kube "$@"; else kube_global "$@"; fi; }

# ---- Objects

# platform_certs PKI KUBECTL_ARG...
platform_certs() {
  kube -n tke create configmap certs --from-file=etcd-ca.crt="$1/etcd/ca.crt" \
    --from-file=etcd.crt="$1/apiserver-etcd-client.crt" --from-file=etcd.key="$1/apiserver-etcd-client.key" "${@:2}"
}

# prometheus_secret PKI KUBECTL_ARG...
prometheus_secret() {
  kube -n monitoring create secret generic etcd-client-cert --from-file=etcd-ca.crt="$1/etcd/ca.crt" \
    --from-file=etcd.crt="$1/etcd/healthcheck-client.crt" --from-file=etcd.key="$1/etcd/healthcheck-client.key" "${@:2}"
}

# credential_fields PKI: prints the members of a JSON object.
credential_fields() {
  printf '"caCert": "%s", "etcdCACert": "%s", "etcdAPIClientCert": "%s", "etcdAPIClientKey": "%s"' "$(base64 -w0 "$1/ca.crt")" \
    "$(base64 -w0 "$1/etcd/ca.crt")" "$(base64 -w0 "$1/apiserver-etcd-client.crt")" "$(base64 -w0 "$1/apiserver-etcd-client.key")"
}

# create_credential NAME CLUSTER PKI
create_credential() {
  kube_platform create --raw "$CREDENTIALS" -f - >/dev/null <<JSON
{"apiVersion": "platform.tkestack.io/v1", "kind": "ClusterCredential", "metadata": {"name": "$1"},
 "clusterName": "$2", "token": "untouched", $(credential_fields "$3")}
JSON
}

MERGE_STDIN=(--type merge --patch-file /dev/stdin)

update_platform_certs() { platform_certs "$1" --dry-run=client -o json | kube -n tke patch configmap certs "${MERGE_STDIN[@]}"; }
update_prometheus_secret() { prometheus_secret "$1" --dry-run=client -o json | kube -n monitoring patch secret etcd-client-cert "${MERGE_STDIN[@]}"; }
update_credential() { kube_platform patch clustercredential "$(credential_name)" "${MERGE_STDIN[@]}" <<<"{$(credential_fields "$1")}"; }

credentials_are_served() { kube_platform get clustercredentials >/dev/null; }

# stored_credential NAME: prints the JSON. A global cluster's is read from etcd, so that this works without the platform API.
stored_credential() {
  if is_global; then
    etcd_client get --print-value-only "/tke/platform/clustercredentials/$1"
  else
    kube_global get --raw "$CREDENTIALS/$1"
  fi
}

# credential_field FIELD: prints a field of this cluster's credential.
credential_field() {
  stored_credential "$(credential_name)" | python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1"
}

# ---- Pods. A WORKLOAD is NAMESPACE/DEPLOYMENT.

workloads() { if is_global; then echo "$PLATFORM $PROMETHEUS"; else echo "$PROMETHEUS"; fi; }

# pod_field WORKLOAD JSONPATH: prints the field of every pod, the newest last.
pod_field() { kube -n "${1%/*}" get pods -l "app=${1#*/}" --sort-by .metadata.creationTimestamp -o jsonpath="{range .items[*]}{$2}{\"\\n\"}{end}"; }

# query_pod WORKLOAD PATH: queries port 8080 of the newest pod.
query_pod() { kube get --raw "/api/v1/namespaces/${1%/*}/pods/$(pod_field "$1" .metadata.name | tail -1):8080/proxy/$2"; }

is_rolled_out() { kube -n "${1%/*}" rollout status "deployment/${1#*/}" --timeout=5s; }
