# shellcheck shell=sh
# The response format of scripts on a host: NUL-terminated fields (parse-responses.ts).

out() { for value; do printf '+%s\0' "$value"; done; }
