# shellcheck shell=sh
# Reports the programs and sockets of a node, and its boot time.

for name in $programs; do
  path=$(command -v "$name") && printf 'program %s %s\n' "$name" "$path"
done
number=0
for path; do
  [ ! -S "$path" ] || echo "socket $number"
  number=$((number + 1))
done
[ ! -d "$ROOT/run/systemd/system" ] || echo systemd
# The clock is read before the uptime: see parseBootTime.
now=$(date +%s.%N)
read -r up _ </proc/uptime
sed -n "s/^btime \(.*\)/boot \1 $now ${up:-}/p" /proc/stat
echo done
