# shellcheck shell=bash
# Checks of the running cluster, for `prove`. PROBE is the name of the objects that they create.

# ---- Control plane

# serves_file HOST PORT NAME: connects from the host itself, because etcd logs a peer with a foreign address as an error.
serves_file() {
  local served identity=()
  [[ $2 != 23* ]] || identity=(-cert "/$(pki_path "$1" etcd/peer.crt)" -key "/$(pki_path "$1" etcd/peer.key)")
  served=$(on "$1" timeout 5 openssl s_client -connect "'$(url_host "$1"):$2'" "${identity[@]}" 2>/dev/null | openssl x509) ||
    fail "$1:$2 does not respond" || return 1
  [ "$served" = "$(openssl x509 -in "$(stored "$1" "$3")")" ] || fail "$1:$2 serves another certificate" || return 1
  openssl x509 -noout -checkend 0 <<<"$served" || fail "$1:$2 serves an expired certificate"
}

# Includes controllers on standby: nothing else shows which files they have loaded.
components_are_newer_than_files() {
  started_after_files "$1" kube-scheduler:scheduler.conf kube-controller-manager:{controller-manager.conf,ca.crt,sa.key} \
    kube-apiserver:{etcd/ca.crt,sa.pub} etcd:etcd/ca.crt
}

# started_after_files HOST COMPONENT:FILE...
started_after_files() {
  local pair started
  for pair in "${@:2}"; do
    started=$(start_time "$1" "${pair%:*}") || return 1
    [ "$started" ] && [ "$(date -d "$started" +%s)" -ge "$(stat -c %Z "$(stored "$1" "${pair#*:}")")" ] ||
      fail "${pair%:*} on $1 has not started since ${pair#*:} changed" || return 1
  done
}

# start_time HOST COMPONENT
start_time() {
  if is_systemd || { [ "$2" = etcd ] && is_kubespray; }; then
    on "$1" TZ=UTC systemctl show --value -p ExecMainStartTimestamp "$2"
  else
    kube -n kube-system get pod "$2-$1" -o jsonpath='{.status.containerStatuses[0].state.running.startedAt}'
  fi
}

etcd_is_healthy() {
  etcd_client endpoint health || return 1
  [ "$(etcd_client endpoint status -w fields | grep '"Leader"' | sort -u | wc -l)" = 1 ] || fail "the members disagree on the leader" || return 1
  ! etcd_client alarm list | grep .
}

api_is_ready() { kube_at "$1" get --raw /readyz >/dev/null; }

api_accepts_write() {
  local name=prove-$RANDOM
  kube_at "$1" create configmap "$name" && kube delete configmap "$name"
}

data_is_kept() {
  local value
  value=$(kube -n shop get configmap load -o jsonpath='{.data.written}') || return 1
  [ "$value" = before ] || fail "the value is missing"
}

list_leases() { kube get leases "$@" -o jsonpath='{range .items[*]}{.metadata.name} was last renewed at {.spec.renewTime}{"\n"}{end}'; }

# leases_differ EARLIER_LIST KUBECTL_ARG...
leases_differ() {
  local now
  now=$(list_leases "${@:2}") && ! grep -Fx "$1" <<<"$now"
}

# leases_are_renewed SECONDS KUBECTL_ARG...
leases_are_renewed() {
  local before
  before=$(list_leases "${@:2}") && retry "$1" leases_differ "$before" "${@:2}"
}

leaders_renew_leases() { leases_are_renewed 6 -n kube-system kube-scheduler kube-controller-manager; }

# ---- Nodes and pods

node_is_ready() { kube wait --timeout=0 --for=condition=Ready "node/$1"; }

csi_node_is_initialized() {
  ! kube get "node/$1" -o jsonpath='{.status.conditions[?(@.type=="Ready")].message}' | grep -x 'CSINode is not yet initialized'
}

nodes_are_healthy() {
  leases_are_renewed 15 -n kube-node-lease || return 1
  # A kubelet that started before the API server can report its status before it has its CSINode, and reports again after 10 s.
  # Perennial waits for Ready nodes only in a run on several nodes.
  [ "$NODES" != m1 ] || retry 15 csi_node_is_initialized m1 || return 1
  each "$NODES" node_is_ready
}

# system_pods_are_ready SECONDS
system_pods_are_ready() { LIMIT=110 kube -n kube-system wait --timeout="$1s" --for=condition=Ready pods --all >/dev/null; }

# pods_have_started_since SECONDS KUBECTL_ARG...: after a power cut, the API reports the previous state of a pod until its kubelet is back.
pods_have_started_since() {
  local pods status='.status.containerStatuses[0]'
  pods=$(kube get pods "${@:2}" -o jsonpath="{range .items[*]}{.metadata.name} {$status.ready} {$status.state.running.startedAt}{\"\\n\"}{end}") &&
    ! awk -v since="$(date -u -d "@$1" +%FT%TZ)" '$2 != "true" || $3 < since {print $1 " has not started"}' <<<"$pods" | grep .
}

new_pod_runs() {
  kube create deployment "$PROBE" --image "$REGISTRY/tool:1" -- /ha-tool api &&
    LIMIT=50 kube rollout status deployment "$PROBE" --timeout=45s
}

# reaches_service HOST ADDRESS
reaches_service() { on "$1" timeout 2 openssl s_client -connect "'$(bracket "$2"):443'" | grep -q 'BEGIN CERT' || fail "unreachable from $1"; }

# After a virtual IP has moved, kube-proxy needs 30 s to notice its dead connection, and backs off for up to 60 s before it lists again.
new_service_works() {
  local address seconds=15
  ! grep -qsxE 'keepalived|kube-vip' "$WORK/endpoint" || seconds=105
  address=$(kube -n clients expose deployment aggregated --name "$PROBE" --port 443 --target-port 8443 -o jsonpath='{.spec.clusterIP}') &&
    retry "$seconds" each "$NODES" reaches_service "$address"
}

# An API server closes these connections once, when it notices its new client certificate.
api_reaches_kubelets() { query_kubelets "$1" || retry 15 query_kubelets "$1"; }

query_kubelets() {
  local node
  for node in $NODES; do kube_at "$1" get --raw "/api/v1/nodes/$node/proxy/healthz" >/dev/null || return 1; done
  kube_at "$1" -n shop logs deploy/business | grep started &&
    kube_at "$1" -n shop exec deploy/business -- /ha-tool say hello | grep hello
}

# After a power cut the pods must be the same, but their containers cannot be.
business_is_undisturbed() {
  local now columns=1-3
  [ ! -f "$WORK/base/rebooted" ] || columns=1-2
  now=$(business_pods) && diff <(cut -d' ' -f"$columns" "$WORK/base/business") <(cut -d' ' -f"$columns" <<<"$now")
}

client_works() {
  local response
  response=$(query_client "$1" try) && echo "$response" && [ "$response" = ok ]
}

client_trusts_api_in_30_days() {
  local ca
  ca=$(query_client "$1" ca) || return 1
  verifies_in_30_days <(echo "$ca") "$(stored m1 apiserver.crt)" || fail "the CA that $1 has loaded does not"
}

proxy_has_current_ca() {
  local started
  cmp -s "$(marked "$1" ca.crt)" "$(stored "$1" ca.crt)" && return
  started=$(kube -n kube-system get pods -l k8s-app=kube-proxy --field-selector "spec.nodeName=$1" \
    -o jsonpath='{.items[0].status.containerStatuses[0].state.running.startedAt}') || return 1
  [ "$started" ] || fail "kube-proxy is not running on $1" || return 1
  [ "$(date -d "$started" +%s)" -gt "$(stat -c %Y "$WORK/base/token")" ] || fail "kube-proxy was not restarted on $1"
}

aggregated_api_responds() {
  kube_at "$1" get --raw /apis/rig.example/v1 ||
    fail "the aggregated API failed on $1: $(kube get apiservice v1.rig.example -o jsonpath='{.status.conditions[0].message}')"
}

# ---- Certificates in the API

# create_csr SUBJECT KEY_FILE
create_csr() { openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$1" -keyout "$2" 2>/dev/null; }

fetch_issued_certificate() {
  kube get csr "$PROBE" -o jsonpath='{.status.certificate}' | base64 -d | grep . >"$WORK/issued.crt" || fail "the CSR was not signed"
}

csr_is_signed() {
  kube create -f - <<YAML || return 1
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: $PROBE}
spec:
  signerName: kubernetes.io/kube-apiserver-client
  usages: [client auth]
  request: $(create_csr /CN=probe "$WORK/issued.key" | base64 -w0)
YAML
  kube certificate approve "$PROBE" && retry 15 fetch_issued_certificate &&
    verifies_in_30_days <(openssl x509 -in "$(stored m1 ca.crt)") "$WORK/issued.crt"
}

# contains_ca CA LOCATION: checks the bundle on stdin.
contains_ca() { tr -d '\n' | grep -qF -e "$(openssl x509 -in "$(stored m1 "$1.crt")" | tr -d '\n')" || fail "$2 lacks $1.crt"; }

api_holds_stored_cas() {
  local namespace namespaces auth=extension-apiserver-authentication
  namespaces=$(kube get namespaces -o jsonpath='{.items[*].metadata.name}') || return 1
  for namespace in $namespaces; do
    kube -n "$namespace" get configmap kube-root-ca.crt -o jsonpath='{.data.ca\.crt}' | contains_ca ca "$namespace/kube-root-ca.crt" || return 1
  done
  kube -n clients get secret legacy -o jsonpath='{.data.ca\.crt}' | base64 -d | contains_ca ca "the token Secret" &&
    kube -n kube-system get configmap "$auth" -o jsonpath='{.data.client-ca-file}' | contains_ca ca "$auth" &&
    kube -n kube-system get configmap "$auth" -o jsonpath='{.data.requestheader-client-ca-file}' | contains_ca front-proxy-ca "$auth"
}

cluster_info() { kube -n kube-public get configmap cluster-info -o jsonpath="{.data.$1}"; }
base64url() { basenc --base64url -w0 | tr -d =; }

# Makes the checks of `kubeadm join`.
discovery_works() {
  local jws expected
  jws=$(cluster_info "jws-kubeconfig-${TOKEN%.*}") || return 1
  cluster_info kubeconfig | kubeconfig_data certificate-authority | contains_ca ca cluster-info || return 1
  expected=$(printf %s "${jws%%.*}.$(cluster_info kubeconfig | base64url)" | openssl dgst -sha256 -hmac "${TOKEN#*.}" -binary | base64url)
  [ "$expected" = "${jws##*.}" ] || fail "the signature does not match"
}
