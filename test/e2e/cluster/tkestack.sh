#!/bin/bash
# Turns a running ha.sh cluster into a TKEStack cluster. README.md is the manual.
# shellcheck source-path=SCRIPTDIR
set -eu

# shellcheck source=ha.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/ha.sh"
TKE=$WORK/tkestack

. "$HERE/tkestack/copies.sh"
. "$HERE/tkestack/global-cluster.sh"
. "$HERE/tkestack/up.sh"
. "$HERE/tkestack/expire.sh"
. "$HERE/tkestack/prove.sh"

usage() {
  cat >&2 <<'TEXT'
Usage: tkestack.sh COMMAND
  up [-standalone]                        Make the ha.sh cluster in HA_DIR a global or a standalone cluster
  expire [-soon] [-ca] [-reboot|-copies]  Let the copies in the API expire, and unless -copies is given, the nodes' certificates
  expire -loopback                        Let the in-memory certificate of tke-platform-api expire
  by-hand                                 Update the copies and restart their pods, after the nodes were renewed
  prove                                   Verify the copies and their pods
TEXT
  exit 2
}

case ${1:-} in
  up) require_running && tke_up "${@:2}" ;;
  expire) require_tkestack && tke_expire "${@:2}" ;;
  by-hand) require_tkestack && repair_by_hand ;;
  prove) require_tkestack && tke_prove ;;
  *) usage ;;
esac
