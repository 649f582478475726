# shellcheck shell=bash
# Loops, waiting and reporting, shared by all clusters.

DAY=86400
# OpenSSL 3 otherwise spends most of its time reading the system's CAs.
export SSL_CERT_FILE=/dev/null

# `up` saves these in $WORK/settings. NODES lists all nodes and CONTROL the control-plane nodes, separated by spaces.
# SPARE is a host that has not joined the cluster, and JUMP is a jump host.
NODES='' CONTROL='' VERSION='' MINOR='' TOKEN='' SHARE='' ETCD_TAG='' LAYOUT='' PRODUCTION='' SPARE=''
JUMP='' NETWORK=ipv4 ENDPOINT='' ACCESS='' HOST_KIND='' API_KIND=''
# shellcheck source=/dev/null
[ ! -f "$WORK/settings" ] || . "$WORK/settings"

save_settings() {
  declare -p NODES CONTROL VERSION MINOR TOKEN SHARE ETCD_TAG LAYOUT PRODUCTION SPARE JUMP NETWORK ENDPOINT ACCESS HOST_KIND API_KIND \
    >"$WORK/settings"
}

die() {
  echo "error: $*" >&2
  exit 1
}

# fail REASON: prints why a check does not hold, and returns 1.
fail() {
  echo "$*"
  return 1
}

# each LIST FUNCTION ARG...: calls FUNCTION ITEM ARG... for every item, and stops at the first failure.
each() {
  local item
  for item in $1; do "$2" "$item" "${@:3}" || return 1; done
}

# Like `each`, for all items at the same time.
in_parallel() {
  local item pids=
  for item in $1; do
    "$2" "$item" "${@:3}" &
    pids+=" $!"
  done
  each "$pids" wait
}

# retry SECONDS COMMAND...
retry() {
  local deadline=$((SECONDS + $1))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 1
  done
}

progress() { echo "[$SECONDS s] $*"; }

# wait_for DESCRIPTION SECONDS COMMAND...
wait_for() {
  retry "${@:2}" >"$WORK/wait.log" 2>&1 || die "timed out after $2 s waiting until $1: $(tail -1 "$WORK/wait.log")"
  progress "$1"
}

# check DESCRIPTION COMMAND...: prints one line of `prove`. The last line of a failed command is the reason.
FAILED=0
check() {
  [[ $1 =~ ${ONLY:-.} && ! $1 =~ ${EXCEPT:-^$} ]] || return 0
  local log=$WORK/check${CHECK_GROUP:+-$CHECK_GROUP}.log
  if "${@:2}" >"$log" 2>&1 </dev/null; then
    echo "ok    $1"
  else
    echo "FALSE $1: $(grep . "$log" | tail -1 | sed "s|$WORK/||g" | cut -c1-220)"
    FAILED=1
  fi
}

# check_groups FUNCTION...: runs functions that call `check` in parallel, because many checks mostly wait. Prints their lines in order.
check_groups() {
  local group
  local -A group_pids
  for group; do
    (
      CHECK_GROUP=$group "$group"
      exit "$FAILED"
    ) >"$WORK/$group.out" &
    group_pids[$group]=$!
  done
  for group; do
    wait "${group_pids[$group]}" || FAILED=1
    cat "$WORK/$group.out"
  done
}

pem_digest() { grep -v '^-----' | base64 -d | sha256sum | cut -c1-64; }

# Prints the SHA-256 of the public key of the certificate on stdin.
certificate_key_hash() { openssl x509 -noout -pubkey | pem_digest; }

# Prints the same hash for a key; the arguments are those of `openssl pkey`.
key_hash() { openssl pkey -pubout "$@" | pem_digest; }

expiry_date() { date -d "$(openssl x509 -noout -enddate -in "$1" | cut -d= -f2)" '+%F %T'; }
