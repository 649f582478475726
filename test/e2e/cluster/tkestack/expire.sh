# shellcheck shell=bash
# `expire` and `by-hand`: breaks the copies in the API, and repairs them as the runbook does.

tke_expire() {
  local option ca='' nodes=1 not_after=$((EPOCHSECONDS - DAY))
  if [ "$*" = -loopback ]; then
    expire_loopback
    return
  fi
  for option; do
    case $option in
      -soon) not_after=$((EPOCHSECONDS + 10 * DAY)) ;;
      -ca) ca=ca ;;
      -copies) nodes= ;;
      -reboot) ;;
      *) usage ;;
    esac
  done
  wait_for "ClusterCredentials are served" 90 credentials_are_served
  expire_copies "$not_after" "$ca"
  mark
  record_case "$(workloads) $ca"
  [ -z "$nodes" ] || expire "$@"
}

# expire_copies NOT_AFTER [ca]: the copies keep their keys, and their pods load them.
expire_copies() {
  local old=$TKE/old
  rm -rf "$old"
  cp -a "$PKI" "$old"
  redate leaves 365 "$1" "$old"/{apiserver-etcd-client,etcd/healthcheck-client}.crt
  [ -z "$2" ] || redate cas 3650 "$1" "$old"/{ca,etcd/ca}.crt
  # The credential comes first, because the platform API stops working with the expired pair.
  update_credential "$old" >/dev/null
  ! is_global || update_platform_certs "$old" >/dev/null
  update_prometheus_secret "$old" >/dev/null
  in_parallel "$(workloads)" delete_pods
  wait_for "the pods have loaded copies that expire at $(date -d "@$1" '+%F %T')" 120 each "$(workloads)" has_started
}

# A rolling update would keep the old pod, because the new one does not become Ready.
delete_pods() { LIMIT=90 kube -n "${1%/*}" delete pods -l "app=${1#*/}" >/dev/null; }

has_started() { kube -n "${1%/*}" logs "deployment/${1#*/}" | grep -x started; }

expire_loopback() {
  is_global || die "only a global cluster runs tke-platform-api"
  wait_for "ClusterCredentials are served" 90 credentials_are_served
  query_pod "$PLATFORM" expire-loopback
  mark
  record_case "$PLATFORM loopback"
  progress "the loopback certificate of tke-platform-api has expired"
}

repair_by_hand() {
  wait_for "the API servers are ready" 120 each "$CONTROL" api_is_ready
  if case_includes loopback; then
    restart_workload "$PLATFORM"
    return
  fi
  # Without a working kube-proxy, the API servers cannot reach a new platform pod.
  ! case_includes ca || distribute_ca
  if is_global; then
    update_platform_certs "$PKI"
    restart_workload "$PLATFORM"
  fi
  wait_for "the ClusterCredential is updated" 90 update_credential "$PKI"
  update_prometheus_secret "$PKI"
  restart_workload "$PROMETHEUS"
}

restart_workload() {
  kube -n "${1%/*}" rollout restart "deployment/${1#*/}"
  wait_for "$1 is Ready" 180 is_rolled_out "$1"
}
