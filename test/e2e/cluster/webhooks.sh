#!/bin/bash
# Deploys webhooks and aggregated APIs with faulty certificates in a running ha.sh cluster. README.md is the manual.
# shellcheck source-path=SCRIPTDIR
set -eu

# shellcheck source=ha.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/ha.sh"

. "$HERE/webhooks/objects.sh"
. "$HERE/webhooks/scenarios.sh"

usage() {
  cat >&2 <<'TEXT'
Usage: webhooks.sh COMMAND
  deploy SCENARIO [NAME]  Deploy a scenario in the namespace NAME, which defaults to the scenario's name
  request NAME [SECONDS]  Send a request that depends on the server, or a stream of them, and count failures
  remove NAME             Delete the scenario's objects
Scenarios: healthy, expiring, expiring-with-key, expired, expired-with-key, expired-ca, mismatched, stale-pod,
  replaced-secret, self-blocking, conversion, aggregated
TEXT
  exit 2
}

[ $# -ge 2 ] || usage
require_running
case $1 in
  deploy) select_name "${3:-$2}" && deploy "$2" ;;
  request) select_name "$2" && send_requests "${3:-0}" ;;
  remove) select_name "$2" && remove ;;
  *) usage ;;
esac
