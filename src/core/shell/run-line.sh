# shellcheck shell=sh
# Runs an operator's command. Its output goes to a log, whose tail is printed to standard error. Its background processes keep
# running.

umask 077
mkdir -p "${log%/*}" || exit 125
rm -f "$log"
/bin/sh -c "$line" </dev/null >"$log" 2>&1
code=$?
tail -c 4096 "$log" >&2
exit "$code"
