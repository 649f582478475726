# shellcheck shell=sh
# Prints the host name, the addresses of the DNS names in the arguments, and the configuration of each running keepalived.

printf 'hostname %s\n' "$(uname -n)"
for name in "$@"; do
  timeout 5 getent ahosts "$name" | awk -v name="$name" '{ print "resolved", name, $1 }'
done

# print_config FILE DEPTH: follows `include`, and omits the password.
print_config() (
  [ "$2" -lt 4 ] && [ -f "$1" ] || exit 0
  while read -r word rest || [ -n "$word" ]; do
    case "$word $rest" in
      include*' /'*) for file in "$root"$rest; do print_config "$file" $(($2 + 1)); done ;;
      include*) for file in "${1%/*}"/$rest; do print_config "$file" $(($2 + 1)); done ;;
      *auth_pass*) ;;
      *) printf 'config %s %s\n' "$word" "$rest" ;;
    esac
  done <"$1"
)

grep -lsx keepalived /proc/[0-9]*/comm | while read -r comm; do
  process=${comm%/comm}
  root=$process/root
  # Any user can give a process this name.
  grep -qs '^Uid:[[:space:]]*0[[:space:]]' "$process/status" || continue
  file=$(tr '\0=' '[\n*]' <"$process/cmdline" | awk 'last ~ /^(-[A-Za-z]*f|--use-file)$/ { print } { last = $0 }')
  for default in /usr/local/etc/keepalived/keepalived.conf /etc/keepalived/keepalived.conf; do
    [ -n "$file" ] || [ ! -f "$root$default" ] || file=$default
  done
  printf 'keepalived %s\n' "$(sed -n 's|.*/\([^/]*keepalived[^/]*\.service\)$|\1|p' "$process/cgroup" | head -n 1)"
  print_config "$root$file" 0
done
