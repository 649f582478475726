# shellcheck shell=sh
# Takes the engine's lock (src/engine/lock/lock.ts) from a shell. `take_lock` fails while the newest claim is held, unless `may_take
# CLAIM` reports that its holder is dead; no process has PID 0. The claim is created atomically with link(2), and records $what,
# $mark and $boot.

take_lock() {
  mkdir -p "$S/lock" || return 1; n=$(newest_claim)
  if [ -n "$n" ] && ! may_take "$S/lock/$n"; then stop "the lock is held: $(cat "$S/lock/$n")"; return 1; fi
  t=$(echo "${n:-0}" | sed 's/^0*//'); t=$(( ${t:-0} + 1 ))
  printf '{"token":%s,"state":"held","holder":{"user":"%s","sudoUser":null,"sshConnection":null,"host":"by hand","pid":0,"processStart":"%s","bootId":"%s"},"sinceAt":%s000,"what":"%s"}\n' \
    "$t" "$(id -un | tr -cd A-Za-z0-9._-)" "${mark:-}" "${boot:-}" "$(date +%s)" "${what:-runbook}" > "$W/claim.$$"
  # A claim that is empty after a power failure could never be taken over.
  sync
  ln "$W/claim.$$" "$S/lock/$(printf %08d "$t")" && rm -f "$W/claim.$$" && echo "lock taken" || stop "somebody else was quicker"
}
release_lock() {
  n=$(newest_claim); grep -q '"pid":0,' "$S/lock/$n" || { stop "the lock is not held by hand"; return 1; }
  sed 's/"state":"held"/"state":"free"/' "$S/lock/$n" > "$S/lock/$n.free" || return 1
  sync
  mv -f "$S/lock/$n.free" "$S/lock/$n" && echo "lock released"
}
