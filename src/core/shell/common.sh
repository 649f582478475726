# shellcheck shell=sh disable=SC2086
# Checks whether a path exists, and identifies a process instance so that a reused PID is detected.

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# started PID: sets $start to the start time of the process, or to empty if it is gone or a zombie (proc_pid_stat(5), fields 3,
# 22).
started() {
  start=''
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 0
  # Skip past the command name in parentheses, which may contain spaces.
  set -- ${stat##*) }
  case $1 in [ZXx]) ;; *) start=${20:-} ;; esac
}
