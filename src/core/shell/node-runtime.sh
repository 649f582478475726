# shellcheck shell=sh
# Detects a node's container runtime from within a script or runbook. Used with containers.sh.

# limited SECONDS COMMAND...: nothing hangs for ever; the input is passed on.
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

# Where the kubelet has its runtime: crictl's own default is another one on many hosts.
endpoint=''
find_endpoint() {
  kubelet=$ROOT/var/lib/kubelet
  endpoint=$(sed -n 's/.*--container-runtime-endpoint[= ]\([^ "]*\).*/\1/p' "$kubelet/kubeadm-flags.env" 2>/dev/null)
  [ -n "$endpoint" ] || endpoint=$(sed -n 's/^containerRuntimeEndpoint:[ "]*\([^ "]*\).*/\1/p' "$kubelet/config.yaml" 2>/dev/null)
  endpoint=${endpoint#unix://}
}

# The runtimes of this root: below another one those of this machine are not the node's, unless the environment says which are.
# They end the shell that they are in, which limited has made for them.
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

# Exited ones too: while one is listed the kubelet holds its successor back for up to 5 minutes.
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

# The runtime that knows the process, else the first that answers.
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

# end_containers GRACE: those of $process that are listed now; a successor may come before we are through.
end_containers() {
  pods=$(sandboxes "$process")
  exited=$(remains "$process")
  for id in $(containers "$process"); do stop_container "$id" "$1" >/dev/null 2>&1 || return 1; done
  remove_remains "$exited" "$pods"
}

# What containerd made is containerd's to remove: only crictl and docker do.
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

# A running container that is not one of those before; $came names it, though it may have ended again since.
successor() {
  for id in $(containers "$process"); do
    case " $old_ids " in *" $id "*) ;; *) came=$id; return 0 ;; esac
  done
  return 1
}

# Seconds since the machine came up, in $up: that clock cannot be set.
up_seconds() { read -r up </proc/uptime && up=${up%%.*}; }

# wait_for SECONDS COMMAND...: what it takes to ask counts as well.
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
