# shellcheck shell=bash
# The options of `up` that turn the plain cluster into a company's site. README.md describes their values.

# choose VARIABLE OPTION DEFAULT OTHER_VALUE...: copies the value of an environment variable, after checking it.
choose() {
  local value=${!2:-$3}
  [[ " ${*:3} " = *" $value "* ]] || die "$2 must be one of: ${*:3}"
  printf -v "$1" %s "$value"
}

# Needs the layout, the nodes and the Kubernetes version.
select_site() {
  choose NETWORK HA_NETWORK ipv4 ipv6 dual management
  choose ACCESS HA_ACCESS root sudo jump
  choose HOST_KIND HA_HOST plain names proxy chinese paths
  choose API_KIND HA_API plain encrypted large ecdsa
  if is_systemd; then
    choose ENDPOINT HA_ENDPOINT nginx haproxy keepalived dns none
  elif [ "$SPARE" ]; then
    choose ENDPOINT HA_ENDPOINT none
  else
    choose ENDPOINT HA_ENDPOINT haproxy kube-vip keepalived nginx dns none
  fi
  [[ $ENDPOINT != none || $CONTROL = m1 ]] || die "HA_ENDPOINT=none requires MASTERS=1"
  [[ $ENDPOINT != dns || -x ${HA_COREDNS:-} ]] || die "HA_ENDPOINT=dns requires HA_COREDNS"
  [[ $NETWORK != dual || $MINOR -ge 23 ]] || die "HA_NETWORK=dual requires Kubernetes 1.23 or later"
  [ -z "$PRODUCTION" ] || has_primary_ipv4 || die "HA_PRODUCTION does not support HA_NETWORK=ipv6"
  JUMP=
  [ "$ACCESS" != jump ] || JUMP=jump
  select_addresses
}

has_primary_ipv4() { [ "$NETWORK" != ipv6 ]; }

select_addresses() {
  GATEWAY=$(subnet_address 10) # also the address of the load balancer
  ROUTER=$(subnet_address 1)   # the bridge's address while a node has GATEWAY
  POD_RANGE=$(for_families 10.244.0.0/16 fd00:244::/48)
  SERVICE_RANGE=$(for_families 10.96.0.0/12 fd00:96::/112)
  NAME_SERVER=$(service_address 10)
}

service_address() { by_family '' "10.96.0.$1" "$(printf fd00:96::%x "$1")"; }

# Checks whether the cluster has none of the options. Only such a cluster is worth saving.
is_plain_site() { [ -z "${HA_NETWORK:-}${HA_ACCESS:-}${HA_HOST:-}${HA_API:-}${HA_ENDPOINT:-}" ]; }

# Applies the options that need a running cluster.
complete_site() {
  case $LAYOUT:$ENDPOINT in
    systemd:nginx) ;;
    *:kube-vip | *:keepalived | *:nginx) endpoint "$ENDPOINT" ;;
  esac
  if [ "$API_KIND" = large ]; then
    (exec_tool fill "$WORK/kubeconfig" 400)
    compact_etcd
    wait_for "the cluster is healthy with its data" 240 cluster_is_healthy
  fi
  [ "$ACCESS" != sudo ] || harden -password
}

select_addresses
