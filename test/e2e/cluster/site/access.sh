# shellcheck shell=bash
# How operators reach the nodes, for HA_ACCESS=jump and HA_NETWORK=management. lib/harden.sh has HA_ACCESS=sudo.

JUMP_PORT=2222
JUMP_ROUND_TRIP_MS=150

restrict_ssh() {
  local node config=$1/etc/ssh/sshd_config
  [ "$NETWORK" != management ] || echo "ListenAddress $(ssh_address "$1")" >>"$config"
  [ -z "$JUMP" ] || for node in $NODES; do echo "DenyUsers *@$(ssh_address "$node")"; done >>"$config"
}

# The jump host is far away: its sshd is behind a relay that delays all data.
create_jump_host() {
  create_root "$JUMP" relay.service
  printf '%s\n' '[Service]' "ExecStart=/usr/local/bin/ha-tool relay :$JUMP_PORT 127.0.0.1:22 $JUMP_ROUND_TRIP_MS" >units/relay.service
}
