# shellcheck shell=bash
# `address` and `join`: changes the network as its administrator would. No Kubernetes configuration is touched.

# address add|switch|reboot HOST=NUMBER...: the host `lb` is the load balancer.
address() {
  local move
  [[ ${1:-} =~ ^(add|switch|reboot)$ && $# -ge 2 ]] || usage
  cd "$WORK" || exit
  for move in "${@:2}"; do "address_$1" "${move%=*}" "$SUBNET.${move#*=}"; done
  [ "$1" != reboot ] || reboot "$(for move in "${@:2}"; do printf '%s ' "${move%=*}"; done)"
  [ "$1" = add ] || each "$NODES $SPARE" update_pod_routes
}

address_add() {
  if [ "$1" = lb ]; then net ip addr add "$2/24" dev br0; else on "$1" ip addr add "$2/24" dev eth0; fi
}

# Takes the previous address away, after `add`.
address_switch() {
  local previous
  previous=$(host_address "$1")
  record_address "$@"
  if [ "$1" = lb ]; then
    # The first address stays, because it is the default gateway.
    net iptables -A INPUT -d "$previous" -p tcp --dport 6443 -j REJECT --reject-with tcp-reset
  else
    on "$1" "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries && ip addr del $previous/24 dev eth0"
  fi
}

address_reboot() { record_address "$@"; }

# record_address HOST ADDRESS: updates the operator's files, /etc/hosts and the load balancer's backend.
record_address() {
  local host
  echo "$2" >"$1.address"
  [ "$1" != lb ] || return 0
  echo "$2 $(cut -d' ' -f1,2 hostkey.pub)" >>known_hosts
  for host in $CONTROL; do cp known_hosts "$host/root/.ssh/"; done
  write_ssh_config
  write_cluster_file ha
  for host in $NODES $SPARE; do sed -i "s/^.* $1\$/$2 $1/" "$host/etc/hosts"; done
  ! is_control_plane "$1" || echo "set server api/$1 addr $2" | net socat - ABSTRACT-CONNECT:haproxy,unix-tightsocklen=0 >/dev/null
}

# A network plugin would do this.
update_pod_routes() {
  local other
  for other in $NODES $SPARE; do
    [ "$other" = "$1" ] || echo "route replace $(pod_subnet "$other") via $(host_address "$other")"
  done | on "$1" ip -batch -
}

# join_again HOST: runs `kubeadm join` on the spare host, or on a node after `kubeadm reset`.
join_again() {
  local certificate_key
  certificate_key=$(openssl rand -hex 32)
  if [ "$1" != "$SPARE" ]; then
    run_kubeadm "$1" reset --force --cri-socket "$CRI_SOCKET"
    wait_for "$1 has left" 60 kube delete node "$1" --ignore-not-found
  fi
  ! is_control_plane "$1" || run_kubeadm m1 init phase upload-certs --upload-certs --certificate-key "$certificate_key"
  join_node "$1" "$certificate_key"
  wait_for "$1 is Ready" 90 kube wait --for condition=Ready "node/$1"
  wait_for "etcd is healthy" 60 etcd_is_healthy
}
