# shellcheck shell=bash
# The addresses and links of the hosts. NETWORK is ipv4, ipv6, dual (IPv4 first) or management (IPv4, and a second link for SSH).

SUBNET6=fd00:78:
MANAGEMENT_SUBNET=10.79.0

# Prints the IP versions of the network. The first is the primary one.
families() {
  case $NETWORK in
    ipv6) echo 6 ;;
    dual) echo 4 6 ;;
    *) echo 4 ;;
  esac
}

# by_family FAMILY IPV4_VALUE IPV6_VALUE: an empty FAMILY means the primary one.
by_family() { if [[ $1 = 6 || (-z $1 && $NETWORK = ipv6) ]]; then echo "$3"; else echo "$2"; fi; }

# for_families IPV4_VALUE IPV6_VALUE: prints the values of the network's families, separated by a comma.
for_families() { if [ "$NETWORK" = dual ]; then echo "$1,$2"; else by_family '' "$@"; fi; }

# subnet_address NUMBER [FAMILY]
subnet_address() { by_family "${2:-}" "$SUBNET.$1" "$SUBNET6:$1"; }

# with_prefix ADDRESS: adds the prefix length of the hosts' subnet.
with_prefix() { if [[ $1 = *:* ]]; then echo "$1/64"; else echo "$1/24"; fi; }

# host_address HOST [FAMILY]
host_address() { if [ -f "$WORK/$1.address" ]; then cat "$WORK/$1.address"; else subnet_address "$(host_number "$1")" "${2:-}"; fi; }

# bracket ADDRESS: prints the address as it precedes a port.
bracket() { if [[ $1 = *:* ]]; then echo "[$1]"; else echo "$1"; fi; }

url_host() { bracket "$(host_address "$1")"; }

ssh_address() { if [ "$NETWORK" = management ]; then echo "$MANAGEMENT_SUBNET.$(host_number "$1")"; else host_address "$1"; fi; }

# pod_subnet HOST [FAMILY]
pod_subnet() { by_family "${2:-}" "10.244.$(host_number "$1").0/24" "fd00:244:0:$(host_number "$1")::/64"; }

gateway_address() { subnet_address "${GATEWAY##*[.:]}" "$1"; }

# exec_in_network COMMAND...: replaces the shell with a program of this machine, in the network of the bridge or of NETWORK_PID.
exec_in_network() {
  # shellcheck disable=SC2016 # the inner shell expands it
  [ ! -f "$WORK/resolv.conf" ] || set -- unshare -m sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$WORK/resolv.conf" "$@"
  exec nsenter -t "${NETWORK_PID:-$(cat "$WORK/pid")}" -n env no_proxy='*' NO_PROXY='*' "$@"
}

# net COMMAND...: runs a program of this machine in the hosts' network.
net() (exec_in_network "$@")

# ---- Inside the outer namespace

# An address is unusable until the detection of duplicates has ended.
DETECT_DUPLICATES=/proc/sys/net/ipv6/conf/default/accept_dad

create_bridges() {
  local family
  [[ $(families) != *6 ]] || echo 0 >$DETECT_DUPLICATES
  ip link set lo up
  ip link add br0 address 02:00:00:00:00:01 type bridge mcast_snooping 0
  for family in $(families); do ip addr add "$(with_prefix "$(gateway_address "$family")")" dev br0; done
  ip link set br0 up
  [ "$NETWORK" = management ] || return 0
  ip link add br1 address 02:00:00:00:01:01 up type bridge
  ip addr add "$MANAGEMENT_SUBNET.1/24" dev br1
}

connect_host() {
  local family other
  ip netns add "$1"
  ip -n "$1" link set lo up
  [[ $(families) != *6 ]] || ip netns exec "$1" sh -c "echo 0 >$DETECT_DUPLICATES && echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"
  add_link "$1" "v-$1" 0
  for family in $(families); do
    ip -n "$1" addr add "$(with_prefix "$(host_address "$1" "$family")")" dev eth0
    ip -n "$1" route add default via "$(gateway_address "$family")"
    for other in $NODES $SPARE; do
      [ "$other" = "$1" ] || ip -n "$1" route add "$(pod_subnet "$other" "$family")" via "$(host_address "$other" "$family")"
    done
  done
  [ "$NETWORK" = management ] || return 0
  add_link "$1" "ssh-$1" 1
  ip -n "$1" addr add "$(ssh_address "$1")/24" dev eth1
}

# add_link HOST NAME NUMBER: connects the host's interface with this number to the bridge with the same number.
add_link() {
  ip link add "$2" type veth peer name "eth$3" netns "$1"
  ip link set "$2" master "br$3" up
  ip -n "$1" link set "eth$3" address "$(printf 02:00:00:00:%02x:%02x "$3" "$(host_number "$1")")" up
}

disconnect_host() {
  ip link del "v-$1"
  [ "$NETWORK" != management ] || ip link del "ssh-$1"
  ip netns del "$1"
}
