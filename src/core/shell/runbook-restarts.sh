# shellcheck shell=sh
# For runbooks with restarts, with node-runtime.sh: `bounce NAME GRACE`, `end NAME GRACE`, `served HOST PORT SNI` (the serial presented).

t_no_runtime='none of crictl, docker, nerdctl, ctr answers'
# Both run in a subshell, so that an interactive shell prints no messages about background jobs.
end() (
  process=$1
  choose_runtime "$1" && end_containers "$2" || stop "failed to stop $1"
)
bounce() (
  process=$1
  choose_runtime "$1" || return 1
  old_ids=$(containers "$1" | tr '\n' ' ')
  end "$1" "$2" || return 1
  wait_for 60 successor || { stop "timed out waiting for $1 to restart"; return 1; }
  echo "$came"
)
served() { echo | openssl s_client -connect "$1:$2" ${3:+-servername "$3"} 2>/dev/null | openssl x509 -noout -serial; }
