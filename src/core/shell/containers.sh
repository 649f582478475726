# shellcheck shell=sh
# Manages control-plane containers through the CLI in $runtime. `client SECONDS WORDS...` runs that CLI with a timeout.

L=io.kubernetes.container.name N=io.kubernetes.pod.namespace

# containers NAME: prints the IDs of the running containers, and fails if the runtime does not respond. @POD selects a whole pod.
containers() {
  case $1 in @*_*_*) set -- "${1#@}" "${1#*_}"; pod_container "${1%%_*}" "${2%_*}" "${2#*_}"; return ;; esac
  case $1 in @*) set -- "${1#@}" io.kubernetes.pod.name ;; *) set -- "$1" "$L" ;; esac
  case $runtime in
  crictl) client 20 ps -q --label "$2=$1" --label "$N=kube-system" ;;
  docker | nerdctl) client 20 ps -q --no-trunc --filter "label=$2=$1" --filter "label=$N=kube-system" ;;
  ctr) ctr_running "labels.\"$2\"==$1,labels.\"$N\"==kube-system" ;;
  esac
}

# pod_container NAMESPACE POD CONTAINER: the same for the name @NAMESPACE_POD_CONTAINER. Kubernetes names have no underscore.
pod_container() {
  set -- "$@" io.kubernetes.pod.name
  case $runtime in
  crictl) client 20 ps -q --label "$N=$1" --label "$4=$2" --label "$L=$3" ;;
  docker | nerdctl) client 20 ps -q --no-trunc --filter "label=$N=$1" --filter "label=$4=$2" --filter "label=$L=$3" ;;
  ctr) ctr_running "labels.\"$N\"==$1,labels.\"$4\"==$2,labels.\"$L\"==$3" ;;
  esac
}

# ctr_running FILTER: prints the IDs of the matching containers that are running or paused.
ctr_running() {
  known=$(client 20 containers ls -q "$1") || return 1
  tasks=$(client 20 tasks ls) || return 1
  for id in $known; do
    printf '%s\n' "$tasks" | awk -v id="$id" '$1 == id && ($3 == "RUNNING" || $3 == "PAUSED") { print id }'
  done
}

# stop_container ID GRACE
stop_container() {
  if [ "$runtime" != ctr ]; then client "$(($2 + 30))" stop -t "$2" "$1"; return; fi
  client 20 tasks kill -s SIGTERM "$1"
  waited=0
  while [ "$waited" -lt "$2" ] && has_task "$1"; do
    sleep 1
    waited=$((waited + 1))
  done
  ! has_task "$1" || client 20 tasks kill -s SIGKILL "$1"
}

has_task() { client 20 tasks ls | awk -v id="$1" '$1 == id && $3 == "RUNNING" { is = 1 } END { exit !is }'; }
