# shellcheck shell=sh
# Collects the facts that are needed before any work on a host. INPUTS: its clock, disks and programs.

facts() {
  missing=''
  for program in $programs; do
    command -v "$program" >/dev/null 2>&1 || missing="$missing $program"
  done
  boot=''
  read -r boot </proc/sys/kernel/random/boot_id
  out facts "$(date +%s.%N)" "$(uname -n)" "$boot" "$(uname -m)" "$(id -u)" "$missing"
  for path; do
    while [ ! -e "$path" ] && [ "$path" != / ]; do
      path=${path%/*}
      path=${path:-/}
    done
    out "$path" "$(stat -L -c '%d' "$path" 2>/dev/null)" "$(stat -f -c '%S %b %f %a %c %d' "$path" 2>/dev/null)"
  done
  printf '.\0'
}
