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

# A rename keeps bytes, mode, owner, times and label. Never over a file that somebody else has put there.
put_back() {
  exists "$held" || return 0
  if ! exists "$manifest"; then
    # Somebody else may be at it just now: gone is as good.
    mv "$held" "$manifest" || ! exists "$held"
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

# The pod's own alone: other control planes of this machine have processes of the same names.
by_mark() {
  [ -n "$marks" ] || return 0
  # By mark and not by process: a node has few of these and thousands of those.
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

# is_life PID PID@START: the same process, and no later one with its number.
is_life() { started "$1"; [ "$1@$start" = "$2" ]; }

# Something of the pod is up, or the runtime does not answer.
is_up() {
  up=$(running) || return 0
  [ -z "$up" ] || return 0
  up=$(sandboxes) || return 0
  [ -n "$up" ]
}

stop_all() {
  # A name alone is no proof that it is ours: that only waits.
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

# What the CRI plugin of containerd made is its own to remove.
remove() { [ "$runtime" != docker ] || client 20 rm -f "$1"; }

# The terminal may go, we stay.
trap '' HUP
guard=
trap 'finish back' INT TERM
say begun
# A run that was killed may have left it there.
if ! put_back; then say conflict; exit 0; fi
if ! exists "$manifest"; then say failed; exit 0; fi

# Puts it back when the limit is over, or we were killed; it is not held up by a runtime that hangs.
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

# A container that goes is the proof that the kubelet has noticed; without one the time has to do.
waited=0
while [ "$waited" -lt "$patience" ]; do
  # Somebody has put one there: what runs now is theirs.
  exists "$manifest" && finish done
  [ "$was_up" = yes ] && ! is_up && break
  exists "$held" || break
  sleep 1
  waited=$((waited + 1))
done
# A kubelet that was restarted while the API is down ends nothing (kubernetes/kubernetes#88402).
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
