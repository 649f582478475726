# shellcheck shell=sh
# Detects a node's container runtime from within a script or runbook. Used with containers.sh.

# limited SECONDS COMMAND...: runs the command with a timeout, and passes standard input on to it.
limited() {
  seconds_left=$1
  shift
  exec 3<&0
  "$@" <&3 3<&- &
  job=$!
  exec 3<&-
  (
    n=0
    while [ "$n" -lt "$seconds_left" ]; do
      sleep 1
      kill -0 "$job" || exit 0
      n=$((n + 1))
    done
    kill "$job"
  ) >/dev/null 2>&1 </dev/null &
  wait "$job" 2>/dev/null
}

# The runtime endpoint that the kubelet uses. On many hosts, the default of crictl is a different one.
endpoint=''
find_endpoint() {
  kubelet=$ROOT/var/lib/kubelet
  endpoint=$(sed -n 's/.*--container-runtime-endpoint[= ]\([^ "]*\).*/\1/p' "$kubelet/kubeadm-flags.env" 2>/dev/null)
  [ -n "$endpoint" ] || endpoint=$(sed -n 's/^containerRuntimeEndpoint:[ "]*\([^ "]*\).*/\1/p' "$kubelet/config.yaml" 2>/dev/null)
  endpoint=${endpoint#unix://}
}

# These run a runtime CLI for the node at $ROOT. If ROOT is set, the runtimes of this machine are used only if the environment
# selects them. They replace the current shell, so call them through limited, which starts a subshell.
crictl_here() {
  case $endpoint in
  /*) exec crictl -r "unix://$ROOT$endpoint" "$@" ;;
  ?*) exec crictl -r "$endpoint" "$@" ;;
  esac
  [ -z "$ROOT" ] || [ -n "${CONTAINER_RUNTIME_ENDPOINT:-}" ] || exit 1
  exec crictl "$@"
}
docker_here() {
  [ -z "$ROOT" ] || [ -n "${DOCKER_HOST:-}" ] || set -- -H "unix://$ROOT/var/run/docker.sock" "$@"
  exec docker "$@"
}
nerdctl_here() { containerd_here nerdctl "$@"; }
ctr_here() { containerd_here ctr "$@"; }
containerd_here() {
  client=$1
  shift
  [ -z "$ROOT" ] || [ -n "${CONTAINERD_ADDRESS:-}" ] || set -- -a "$ROOT/run/containerd/containerd.sock" "$@"
  exec "$client" -n k8s.io "$@"
}
client() {
  seconds=$1
  shift
  limited "$seconds" "${runtime}_here" "$@"
}

# Lists containers, including exited ones. While an exited one exists, the kubelet delays its replacement for up to 5 minutes.
remains() {
  case $runtime in
  crictl) client 20 ps -a -q --label "$L=$1" --label "$N=kube-system" ;;
  docker) client 20 ps -a -q --no-trunc --filter "label=$L=$1" --filter "label=$N=kube-system" ;;
  esac
}

sandboxes() {
  case $runtime in
  crictl) client 20 pods -q --label "component=$1" --label "$N=kube-system" ;;
  docker) client 20 ps -a -q --no-trunc --filter "label=component=$1" --filter label=io.kubernetes.docker.type=podsandbox ;;
  esac
}

# Sets runtime to the CLI that finds a container of the process, or else to the first one that responds.
choose_runtime() {
  find_endpoint
  first=''
  for runtime in crictl docker nerdctl ctr; do
    command -v "$runtime" >/dev/null 2>&1 || continue
    ids_now=$(containers "$1" 2>/dev/null) || continue
    [ -z "$ids_now" ] || return 0
    [ -n "$first" ] || first=$runtime
  done
  runtime=$first
  [ -n "$runtime" ] || stop "$t_no_runtime"
}

# end_containers GRACE: stops and removes the current containers of $process. A replacement may start before this returns.
end_containers() {
  pods=$(sandboxes "$process")
  exited=$(remains "$process")
  for id in $(containers "$process"); do stop_container "$id" "$1" >/dev/null 2>&1 || return 1; done
  remove_remains "$exited" "$pods"
}

# Removes containers and sandboxes with crictl or docker. With other CLIs, containerd is left to remove them.
remove_remains() {
  case $runtime in
  crictl)
    for id in $2; do client 20 stopp "$id"; done
    for id in $1; do client 20 rm "$id"; done
    for id in $2; do client 20 rmp "$id"; done ;;
  docker) for id in $1 $2; do client 20 stop -t 5 "$id"; client 20 rm -f "$id"; done ;;
  esac >/dev/null 2>&1
  return 0
}

# Checks for a running container that is not in $old_ids, and sets came to its ID. It may have exited again since.
successor() {
  for id in $(containers "$process"); do
    case " $old_ids " in *" $id "*) ;; *) came=$id; return 0 ;; esac
  done
  return 1
}

# Sets up to the seconds since boot. Unlike the wall clock, this one cannot be set.
up_seconds() { read -r up </proc/uptime && up=${up%%.*}; }

# wait_for SECONDS COMMAND...: repeats the command until it succeeds. The time that it takes counts toward the timeout.
wait_for() {
  up_seconds
  limit=$((up + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    up_seconds
    [ "$up" -lt "$limit" ] || return 1
    sleep 1
  done
}
