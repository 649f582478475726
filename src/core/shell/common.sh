# shellcheck shell=sh disable=SC2086
# Checks whether a path exists, and identifies a process instance so that a reused PID is detected.

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# started PID: when, in $start; empty when there is no such process, or only what is left of it (proc_pid_stat(5), fields 3 and 22).
started() {
  start=''
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 0
  # Behind the name in brackets, which may hold blanks.
  set -- ${stat##*) }
  case $1 in [ZXx]) ;; *) start=${20:-} ;; esac
}
