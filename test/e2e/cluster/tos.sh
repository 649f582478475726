#!/bin/bash
# Runs a Transwarp TOS cluster of three nodes and a manager in namespaces of this machine. README.md is the manual.
# shellcheck source-path=SCRIPTDIR
set -eu

SELF=$(readlink -f "${BASH_SOURCE[0]}")
HERE=$(dirname "$SELF")
WORK=$(readlink -m "${HA_DIR:-/tmp/tos-rig}")
SUBNET=10.77.0
GATEWAY=$SUBNET.1
CERTS=srv/kubernetes
PEM_FILES="etcd-ca.pem etcd.pem etcd-key.pem"
MANIFESTS=opt/kubernetes/manifests-multi
TEMPLATES=var/lib/transwarp-manager/master/content/meta/services/TOS/tos-2.1/templates/gencerts
MANAGER_CONFIG=etc/transwarp-manager/master

. "$HERE/lib/common.sh"
. "$HERE/lib/network.sh"
. "$HERE/lib/hosts.sh"
. "$HERE/lib/programs.sh"
. "$HERE/tos/nodes.sh"
. "$HERE/tos/manager.sh"
. "$HERE/tos/up.sh"
. "$HERE/tos/prove.sh"

usage() {
  cat >&2 <<'TEXT'
Usage: tos.sh COMMAND
  up                      Create the cluster in HA_DIR
  expire [-soon|-reboot]  Let its CA and certificate expire
  prove [-rolled]         Verify the cluster; with -rolled, the CA must have a new key
  mark                    Record the state that prove compares with
  ssh HOST COMMAND...     Run a command on a host
  net COMMAND...          Run a program of this machine in the cluster's network
  down                    Stop everything and remove HA_DIR
TEXT
  exit 2
}

case ${1:-} in
  up) up ;;
  down) destroy_hosts ;;
  expire | prove | mark | net) require_running && "$@" ;;
  ssh) require_running && on "${@:2}" ;;
  _network) run_network ;;
  _host) boot_host "$2" ;;
  *) usage ;;
esac
