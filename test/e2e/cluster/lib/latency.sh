# shellcheck shell=bash
# `latency`: delays the SSH connections of cluster.yaml. Those of the harness, and those between hosts, stay fast.

# latency MILLISECONDS
latency() {
  local tool
  [[ ${1:-} =~ ^[0-9]+$ ]] || usage
  tool=$(tool_path)
  # ssh uses the first value of an option.
  {
    [ "$1" = 0 ] || echo "ProxyCommand nsenter -t \$(cat $WORK/pid) -n $tool link $(ssh_target) $1"
    echo "Include $WORK/ssh_config"
  } >"$WORK/ssh_config-latency"
  sed -i 's/config: ssh_config[a-z-]*/config: ssh_config-latency/' "$WORK/cluster.yaml"
}
