# shellcheck shell=bash
# `up`: adds TKEStack's files to the nodes, and its objects to the API.

tke_up() {
  local name=global
  case $* in
    -standalone) name=cls-standalone ;;
    ?*) usage ;;
  esac
  if [ -f "$TKE/case" ] && [ "$(cluster_name)" = "$name" ]; then
    echo "The cluster already is the TKEStack cluster $name."
    return
  fi
  [ ! -d "$TKE" ] || die "'tkestack.sh up' has already run in $WORK; create a new cluster"
  mkdir "$TKE"
  echo "$name" >"$TKE/cluster"

  kube create namespace monitoring >/dev/null
  prometheus_secret "$PKI" >/dev/null
  create_from prometheus.yaml
  if is_global; then
    kube create namespace tke >/dev/null
    platform_certs "$PKI" --from-literal=password.csv=untouched >/dev/null
    create_from platform.yaml
  else
    start_global_cluster
  fi
  wait_for "the pods are Ready" 120 each "$(workloads)" is_rolled_out
  wait_for "ClusterCredentials are served" 90 credentials_are_served
  create_credential "$(credential_name)" "$name" "$PKI"
  create_other_credential

  in_parallel "$NODES" convert_node
  wait_for "the controllers have restarted" 90 each "$CONTROL" components_are_newer_than_files
  wait_for "the controllers have leaders" 90 leaders_renew_leases
  mark
  record_case ''
  echo "The cluster is the TKEStack cluster $name."
}

create_from() { sed "s|ETCD_ENDPOINTS|$(etcd_endpoints)|" "$HERE/tkestack/$1" | kube create -f - >/dev/null; }

# Another cluster's certificates have the same names, but other keys.
create_other_credential() {
  local pki=$TKE/other
  mkdir -p "$pki/etcd"
  generate_certificate "$pki/ca" /CN=kubernetes
  generate_certificate "$pki/etcd/ca" /CN=etcd-ca
  generate_certificate "$pki/apiserver-etcd-client" /CN=kube-apiserver-etcd-client -CA "$pki/etcd/ca.crt" -CAkey "$pki/etcd/ca.key" \
    -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=clientAuth
  create_credential cc-other cls-other "$pki"
}

# Writes the files by which a TKEStack node is recognized, and renames the cluster in its kubeconfigs.
convert_node() {
  local root=$WORK/$1 name
  name=$(cluster_name)
  install -D -m 644 /dev/null "$root/etc/sysctl.d/99-tke.conf"
  is_control_plane "$1" || return 0
  install -m 600 /dev/null "$root/$KUBE/known_tokens.csv"
  sed -i -E "s/(name|cluster): kubernetes\$/\\1: $name/; s/@kubernetes\$/@$name/" "$root/$KUBE"/*.conf "$root/root/.kube/config"
  # `ha.sh prove` requires that the controllers are newer than their kubeconfigs.
  kill_containers "$1" kube-controller-manager kube-scheduler
}
