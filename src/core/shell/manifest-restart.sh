# shellcheck shell=sh
# Restarts a static pod by moving its manifest out and back. Runs unattended on the node: POSIX sh, dash, busybox, CentOS 7.
# INPUTS: the manifest, the runtime's CLI or /proc. OUTPUTS: the manifest's path, a status file, the pod's containers.
#
#   begun -> out -> (stopping) -> done        the manifest is back and the old containers are gone
#                               > stuck       the manifest is back, but the containers did not stop
#                               > back        the script was terminated or timed out; the manifest is back
#            failed                           it could not be moved; nothing was changed
#            conflict                         another manifest appeared at the path; it stays, and the original is kept aside

set -u
umask 077
export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"
unset DOCKER_HOST DOCKER_CONTEXT DOCKER_TLS_VERIFY CONTAINERD_ADDRESS CONTAINERD_NAMESPACE CONTAINER_RUNTIME_ENDPOINT 2>/dev/null
P=io.kubernetes.pod.name T=io.kubernetes.docker.type
main=$$

say() {
  printf '%s %s\n' "$1" "$main" >"$status.$main" && mv -f "$status.$main" "$status"
}

# Moves the manifest back, but never over a file that appeared meanwhile. A rename keeps content, mode, owner, times and label.
put_back() {
  exists "$held" || return 0
  if ! exists "$manifest"; then
    # Another process may be moving it back at the same time, which also counts as success.
    mv "$held" "$manifest" || ! exists "$held" || return 1
    # Otherwise a power failure can remove the manifest again, after the journal has recorded the restart.
    sync "${manifest%/*}" || :
  elif cmp -s "$held" "$manifest"; then
    rm -f "$held"
  else
    return 1
  fi
}

finish() {
  trap '' HUP INT TERM
  if put_back; then say "$1"; else say conflict; fi
  kill -KILL "$guard" 2>/dev/null
  exit 0
}

client() {
  shift
  case $runtime in
  crictl) "$program" -r "unix://$socket" -t 20s "$@" ;;
  docker) "$program" -H "unix://$socket" "$@" ;;
  nerdctl) "$program" -a "unix://$socket" -n k8s.io "$@" ;;
  ctr) "$program" -a "$socket" -n k8s.io "$@" ;;
  esac
}

# Prints the running containers; fails when the runtime does not answer. $selector replaces a container name that other pods may have.
running() { if [ "$runtime" = proc ]; then by_mark; else containers "${selector:-$container}"; fi; }

# Prints the sandboxes that are up.
sandboxes() {
  [ -n "$pod" ] || return 0
  case $runtime in
  crictl) client 20 pods -q --state ready --label "$P=$pod" --label "$N=kube-system" ;;
  docker) client 20 ps -q --no-trunc --filter "label=$P=$pod" --filter "label=$N=kube-system" --filter "label=$T=podsandbox" ;;
  nerdctl) client 20 ps -q --no-trunc --filter "label=$P=$pod" --filter "label=$N=kube-system" ;;
  ctr) ctr_running "labels.\"$P\"==$pod,labels.\"$N\"==kube-system" ;;
  esac
}

# Prints the PIDs of this pod only, because other control planes on this machine have processes with the same names.
by_mark() {
  [ -n "$marks" ] || return 0
  # Loop over the marks, because a node has few of them but thousands of processes.
  for mark in $marks; do
    case $mark in
    pid=*) mark=${mark#pid=}; is_life "${mark%@*}" "$mark" && echo "/proc/${mark%@*}/stat" ;;
    *) grep -lF -e "$mark" /proc/[0-9]*/cgroup 2>/dev/null ;;
    esac
  done | while IFS= read -r hit; do
    name=$(tr '\0' '\n' 2>/dev/null <"${hit%/*}/cmdline" | head -n 1)
    [ "${name##*/}" != "$container" ] || basename "${hit%/*}"
  done | sort -u
  return 0
}

# is_life PID PID@START: checks that the PID still belongs to the same process and has not been reused.
is_life() { started "$1"; [ "$1@$start" = "$2" ]; }

# Succeeds if any part of the pod is running, or if the runtime does not respond.
is_up() {
  up=$(running) || return 0
  [ -z "$up" ] || return 0
  up=$(sandboxes) || return 0
  [ -n "$up" ]
}

stop_all() {
  # Without a runtime, only wait: a process name does not prove that the process belongs to this pod.
  [ "$runtime" != proc ] || return 0
  ids=$(running) || return 0
  pods=$(sandboxes) || return 0
  for id in $ids; do stop_container "$id" "$grace" && remove "$id"; done
  for id in $pods; do
    case $runtime in
    crictl) client 20 stopp "$id"; client 20 rmp "$id" ;;
    ctr) client 20 tasks kill -s SIGKILL "$id" ;;
    *) stop_container "$id" "$grace" && remove "$id" ;;
    esac
  done
}

# Removes a Docker container. Containers created by containerd's CRI plugin are left for the plugin to remove.
remove() { [ "$runtime" != docker ] || client 20 rm -f "$1"; }

# Keep running if the terminal closes.
trap '' HUP
guard=
trap 'finish back' INT TERM
say begun
# A killed run may have left the manifest in the holding directory.
if ! put_back; then say conflict; exit 0; fi
if ! exists "$manifest"; then say failed; exit 0; fi

# A watchdog restores the manifest after the time limit or if this script is killed, even if the runtime hangs.
(
  trap '' INT TERM
  waited=0
  while [ "$waited" -lt "$limit" ] && kill -0 "$main" 2>/dev/null; do sleep 1; waited=$((waited + 1)); done
  exists "$held" || exit 0
  kill -KILL "$main" 2>/dev/null
  if put_back; then say back; else say conflict; fi
) </dev/null >/dev/null 2>&1 &
guard=$!

was_up=no
is_up && was_up=yes
mkdir -p "$(dirname "$held")"
if ! mv "$manifest" "$held"; then say failed; kill -KILL "$guard"; exit 0; fi
say out

# A stopped container shows that the kubelet has noticed. If none was running, wait for the full time instead.
waited=0
while [ "$waited" -lt "$patience" ]; do
  # Another process has created a manifest, so the running containers belong to that one.
  exists "$manifest" && finish done
  [ "$was_up" = yes ] && ! is_up && break
  exists "$held" || break
  sleep 1
  waited=$((waited + 1))
done
# A kubelet that was restarted while the API is down stops no containers (kubernetes/kubernetes#88402).
exists "$manifest" && finish done
if is_up; then
  say stopping
  stop_all
  waited=0
  while [ "$waited" -lt 10 ] && is_up; do sleep 1; waited=$((waited + 1)); done
fi
last=done
is_up && last=stuck
finish "$last"
