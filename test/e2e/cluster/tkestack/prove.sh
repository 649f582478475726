# shellcheck shell=bash
# `prove`: verifies the copies and their pods with kubectl, etcdctl and openssl, independently of Perennial.

# record_case WORDS: records the state that `prove` compares with. The words are the workloads that need a restart, `ca` and `loopback`.
record_case() {
  echo "$1" >"$TKE/case"
  each "$(workloads)" pod_field .metadata.uid >"$TKE/pods"
  unrelated_data >"$TKE/unrelated"
}

case_includes() { [[ " $(cat "$TKE/case") " = *" $1 "* ]]; }

tke_prove() {
  local workload credential secret="Secret monitoring/etcd-client-cert"
  credential="ClusterCredential $(credential_name)"

  check "the API responds" kube get --raw /readyz
  ! is_global || check "etcd accepts the pair in ConfigMap tke/certs" etcd_accepts platform_value etcd.crt etcd.key
  check "etcd accepts the pair in $credential" etcd_accepts credential_value etcdAPIClientCert etcdAPIClientKey
  check "etcd accepts the pair in $secret" etcd_accepts prometheus_value etcd.crt etcd.key
  for workload in $(workloads); do
    if case_includes "$workload"; then
      check "${workload#*/} was restarted and works" was_restarted "$workload"
    else
      check "${workload#*/} was not restarted and works" was_kept "$workload"
    fi
  done
  check "another cluster's credential, the other fields and the business pods are unchanged" unrelated_is_unchanged

  if case_includes ca; then
    ! is_global || check "etcd-ca.crt in ConfigMap tke/certs is the node's CA" equals_ca platform_value etcd-ca.crt etcd/ca.crt
    check "caCert in $credential is the node's CA" equals_ca credential_value caCert ca.crt
    check "etcdCACert in $credential is the node's CA" equals_ca credential_value etcdCACert etcd/ca.crt
    check "etcd-ca.crt in $secret is the node's CA" equals_ca prometheus_value etcd-ca.crt etcd/ca.crt
  fi
  ! case_includes loopback || check "tke-platform-api serves a valid loopback certificate" loopback_is_valid
  return "$FAILED"
}

# Each reader prints the decoded value of a field.
platform_value() { kube -n tke get configmap certs -o jsonpath="{.data.${1//./\\.}}"; }
prometheus_value() { kube -n monitoring get secret etcd-client-cert -o jsonpath="{.data.${1//./\\.}}" | base64 -d; }
credential_value() { credential_field "$1" | base64 -d; }

# read_copy READER FIELD FILE
read_copy() { { "$1" "$2" >"$3" && [ -s "$3" ]; } || fail "failed to read $2"; }

# etcd_accepts READER CERTIFICATE_FIELD KEY_FIELD
etcd_accepts() {
  read_copy "$1" "$2" "$TKE/copy.crt" && read_copy "$1" "$3" "$TKE/copy.key" || return 1
  verifies_in_30_days "$PKI/etcd/ca.crt" "$TKE/copy.crt" || fail "the certificate does not verify in 30 days" || return 1
  etcd_client --cert "$TKE/copy.crt" --key "$TKE/copy.key" --command-timeout 5s endpoint health
}

# equals_ca READER FIELD CA_FILE
equals_ca() {
  read_copy "$1" "$2" "$TKE/copy.crt" || return 1
  [ "$(cat "$TKE/copy.crt")" = "$(cat "$PKI/$3")" ] || fail "it differs from $3, and expires at $(expiry_date "$TKE/copy.crt")"
}

has_recorded_pod() { pod_field "$1" .metadata.uid | tail -1 | grep -qxFf "$TKE/pods"; }

was_restarted() { { ! has_recorded_pod "$1" || fail "it has the same pod"; } && workload_works "$1"; }
was_kept() { { has_recorded_pod "$1" || fail "it has another pod"; } && workload_works "$1"; }

# Both pods load their certificates once, so a pod that was restarted before its copy was updated fails here.
workload_works() {
  is_rolled_out "$1" || return 1
  # The API servers notice a new platform pod with a delay.
  if [ "$1" = "$PLATFORM" ]; then retry 15 credentials_are_served; else query_pod "$1" try; fi
}

unrelated_data() {
  stored_credential cc-other && credential_field clusterName && credential_field token || return 1
  ! is_global || platform_value password.csv
}

unrelated_is_unchanged() {
  unrelated_data | cmp -s - "$TKE/unrelated" || fail "the objects differ or cannot be read" || return 1
  business_is_undisturbed
}

loopback_is_valid() {
  on m1 timeout 5 openssl s_client -connect "$(pod_field "$PLATFORM" .status.podIP | tail -1):9443" -servername apiserver-loopback-client |
    openssl x509 -out "$TKE/copy.crt" || fail "the pod does not respond" || return 1
  openssl x509 -in "$TKE/copy.crt" -noout -checkend 0 || fail "it expired at $(expiry_date "$TKE/copy.crt")"
}
