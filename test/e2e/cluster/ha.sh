#!/bin/bash
# Runs a real Kubernetes cluster in namespaces of this machine. README.md is the manual.
# shellcheck source-path=SCRIPTDIR
set -eu

SELF=$(readlink -f "${BASH_SOURCE[0]}")
HERE=$(dirname "$SELF")
WORK=$(readlink -m "${HA_DIR:-/tmp/ha-rig}")
SUBNET=10.78.0
REGISTRY=rig.invalid
KUBE=etc/kubernetes

. "$HERE/lib/common.sh"
. "$HERE/lib/network.sh"
. "$HERE/lib/hosts.sh"
. "$HERE/lib/harden.sh"
. "$HERE/lib/latency.sh"
. "$HERE/lib/programs.sh"
. "$HERE/lib/saved.sh"
. "$HERE/site/options.sh"
. "$HERE/site/access.sh"
. "$HERE/site/host.sh"
. "$HERE/site/api.sh"
. "$HERE/kubeadm/kubespray.sh"
. "$HERE/kubeadm/layout.sh"
. "$HERE/kubeadm/clients.sh"
. "$HERE/kubeadm/nodes.sh"
. "$HERE/kubeadm/up.sh"
. "$HERE/kubeadm/addresses.sh"
. "$HERE/kubeadm/endpoint.sh"
. "$HERE/kubeadm/expire.sh"
. "$HERE/kubeadm/rotate.sh"
. "$HERE/kubeadm/check-files.sh"
. "$HERE/kubeadm/check-running.sh"
. "$HERE/kubeadm/check-rotation.sh"
. "$HERE/kubeadm/prove.sh"
. "$HERE/systemd/certificates.sh"
. "$HERE/systemd/units.sh"
. "$HERE/systemd/calico.sh"
. "$HERE/systemd/up.sh"
. "$HERE/systemd/prove.sh"
. "$HERE/production/objects.sh"
. "$HERE/production/up.sh"
. "$HERE/production/prove.sh"

usage() {
  cat >&2 <<'TEXT'
Usage: ha.sh COMMAND
  up                              Create the cluster in HA_DIR, or restore it from HA_SAVED
  expire [-soon] [-ca] [-reboot]  Let its certificates expire
  harden [-password]              Give operators only the user ops, with sudo and without SSH forwarding
  rotate                          Replace all keys by hand, with openssl and kubectl
  latency MILLISECONDS            Give the SSH connections of cluster.yaml this round-trip time
  fill MIB                        Store Helm releases of this total size in etcd
  status                          Print expiry dates, processes, etcd members and nodes
  load [SECONDS]                  Write through the load balancer, and print the results as JSON lines
  observe                         Print the state of the control plane as JSON lines, until SIGTERM
  prove [-rolled [KEY...]]        Verify the cluster; KEY is ca, etcd-ca, front-proxy-ca or sa
  mark                            Record the state that prove compares with
  reboot HOST...                  Cut the power of hosts
  address ACTION HOST=NUMBER...   Give hosts new addresses; ACTION is add, switch or reboot
  endpoint KIND                   Put the API behind haproxy, kube-vip, keepalived or nginx
  join HOST                       Run kubeadm join on the spare host, or again on a node
  image NAME:TAG FILE...          Build an image and import it on every node
  etcdctl ARG...                  Run etcdctl against all members
  ssh HOST COMMAND...             Run a command on a host
  net COMMAND...                  Run a program of this machine in the cluster's network
  down                            Stop everything and remove HA_DIR
TEXT
  exit 2
}

[ "${BASH_SOURCE[0]}" = "$0" ] || return 0 # sourced for its functions

! is_systemd || [[ ! ${1:-} =~ ^(rotate|address|join|endpoint)$ ]] || die "$1 does not support HA_LAYOUT=systemd"
[[ $NETWORK = ipv4 || ${1:-} != address ]] || die "address requires HA_NETWORK=ipv4"

case ${1:-} in
  up) up ;;
  down) destroy_hosts ;;
  expire | harden | rotate | status | prove | mark | reboot | address | net) require_running && "$@" ;;
  join) require_running && join_again "${2:?}" ;;
  image) require_running && add_image "${@:2}" ;;
  endpoint) require_running && endpoint "${2:-}" ;;
  ssh) require_running && on "${@:2}" ;;
  load) require_running && run_load "${2:-60}" ;;
  latency) require_running && "$@" ;;
  fill) require_running && exec_tool fill "$WORK/kubeconfig" "${2:?}" ;;
  etcdctl) require_running && etcd_client "${@:2}" ;;
  observe) require_running && exec_tool observe "$WORK/kubeconfig" "https://$(url_host m1):6443" ;;
  _network) run_network ;;
  _host) boot_host "$2" ;;
  *) usage ;;
esac
