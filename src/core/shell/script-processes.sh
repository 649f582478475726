# shellcheck shell=sh
# Restarts in the generated script: containers through the node's runtime (node-runtime.sh), and the kubelet through systemd.
# INPUTS: crictl, docker, nerdctl or ctr, systemctl, /proc. OUTPUTS: containers, manifests (moved out and back), the kubelet.

is_gone() { gone=$(containers "$process") && [ -z "$gone" ]; }

# Restarts a pod by hiding its manifest under a dot name, which the kubelet ignores. After a kill, the next run restores it first.
manifest_out_and_in() {
  manifest=$ROOT/etc/kubernetes/manifests/$process.yaml
  held=$ROOT/etc/kubernetes/manifests/.perennial-held-$process.yaml
  [ -f "$manifest" ] || { stop "$t_no_manifest $manifest"; return 1; }
  tell "$t_manifest" "$process"
  mv "$manifest" "$held" || return 1
  wait_for 60 is_gone
  restore_manifests
}

# Detects kubelet 1.22 and 1.23, which lose a pod whose manifest returns quickly until they are restarted
# (kubernetes/kubernetes#104648).
loses_pods() {
  [ -n "$ROOT" ] || case $(kubelet --version 2>/dev/null) in *' v1.22.'* | *' v1.23.'*) return 0 ;; *' v'*) return 1 ;; esac
  grep -q 'image:.*:v1\.2[23]\.' "$ROOT/etc/kubernetes/manifests/kube-apiserver.yaml" 2>/dev/null
}

# Starts a pod that did not restart automatically. The file $1 records the kubelet process from before.
start_anew() {
  if loses_pods; then restart_kubelet "$1"; else manifest_out_and_in; fi
}

restore_manifests() {
  for held in "$ROOT"/etc/kubernetes/manifests/.perennial-held-*.yaml; do
    [ -f "$held" ] || continue
    manifest=${held%/*}/${held##*/.perennial-held-}
    exists "$manifest" || { mv "$held" "$manifest" && sync; }
  done
}

# Prints the PID and start time of each kubelet on the node.
kubelets() {
  for folder in "$ROOT"/proc/[0-9]*; do
    word=$({ tr '\000' '\n' <"$folder/cmdline" | sed -n 1p; } 2>/dev/null)
    case $word in kubelet | */kubelet) started "${folder##*/}" && printf '%s-%s\n' "${folder##*/}" "$start" ;; esac
  done
}

other_kubelet() {
  found=$(kubelets)
  [ -n "$found" ] && [ "$found" != "$(cat "$1")" ]
}

# Restarts the kubelet with systemd if that runs below $ROOT (sd_booted(3)); with another root, this machine's systemd is not the
# node's. Otherwise asks the operator to restart it, and waits for a new process.
restart_kubelet() {
  if [ -d "$ROOT/run/systemd/system" ]; then
    limited 15 systemctl reset-failed kubelet >/dev/null 2>&1
    limited 120 systemctl restart kubelet && wait_for 60 systemctl is-active kubelet
    return
  fi
  [ -f "$1" ] || { kubelets >"$1.new" && mv "$1.new" "$1"; } || return 1
  other_kubelet "$1" || { tell "$t_restart_kubelet" && wait_for 120 other_kubelet "$1"; } || stop "$t_not_back kubelet"
}

# cycle NAME GRACE [MARK]: restarts a process. MARK records the old containers, so that a rerun does not stop the new one.
cycle() {
  process=$1 grace=$2 mark=${3:-$W/bounce-$1}
  if [ "$process" = kubelet ]; then restart_kubelet "$mark"; return; fi
  choose_runtime "$process" || return 1
  if [ ! -f "$mark" ]; then
    { containers "$process" | tr '\n' ' '; echo; } >"$mark.new" && mv "$mark.new" "$mark"
  fi
  old_ids=$(cat "$mark")
  if ! successor; then
    tell "$t_stopping" "$process"
    end_containers "$grace" || { stop "$t_not_stopped $process"; return 1; }
    wait_for 60 successor || { start_anew "$mark-kubelet" && wait_for 120 successor; } || { stop "$t_not_back $process"; return 1; }
  fi
  rm -f "$mark-kubelet"
  tell "$t_returned" "$process" "$came"
}

# bounce NUMBER: restarts a process if necessary, and waits until it is healthy and serves the expected certificates.
bounce() {
  process_of "$1"
  if [ "$when" = if-needed ] && [ ! -f "$W/bounce-$consumer" ]; then
    wait_for "$reload" well "$1" && { tell "$t_reloaded" "$consumer"; return 0; }
  fi
  rm -f "$W/rebounce-$consumer"
  fence && note "bounced $consumer" && cycle "$consumer" "$grace_of" || return 1
  # If the new process is unhealthy, remove the mark, so that the next run restarts it.
  wait_for "$timeout" well "$1" || { rm -f "$W/bounce-$consumer"; stop "$t_not_well $consumer"; return 1; }
  tell "$t_well" "$consumer"
}

# Checks in the log whether this run restarted the process and has not undone that since.
is_bounced() {
  awk -v name="$1" '$0 == "undone" || $0 == "rebounced " name { is = 0 } $0 == "bounced " name { is = 1 } END { exit !is }' "$W/log"
}

# Restarts the processes that this run restarted, because they have the new certificates in memory. The kubelet is last in
# $BOUNCED: it may not start with expired certificates, and the others need it. One failure does not stop the other restarts.
rebounce() {
  [ -f "$W/log" ] || return 0
  lost=''
  for consumer in $BOUNCED; do
    is_bounced "$consumer" || continue
    # Remove the mark first: the new process has the old files, so a resumed run must not count it as already restarted.
    rm -f "$W/bounce-$consumer"
    fence || return 1
    if cycle "$consumer" 30 "$W/rebounce-$consumer"; then note "rebounced $consumer"; else lost="$lost $consumer"; fi
  done
  [ -z "$lost" ] || stop "$t_not_rebounced$lost"
}
