# shellcheck shell=sh disable=SC2013,SC2016,SC2046,SC1003
# Manages a process that has no supervisor: finds it by name, stops it with signals, and restarts it with its observed command
# line.

umask 077
nl='
'

# Lists the processes with this name outside pods. In this machine's own /proc, only those with our root directory count.
find_all() {
  cd "$proc" && boot || exit 1
  ours=$(stat -L -c '%d:%i' /)
  for file in $(grep -lF -e "$name" [0-9]*/cmdline 2>/dev/null); do
    pid=${file%/cmdline}
    first=$(tr '\0' '\n' 2>/dev/null <"$file" | head -n 1)
    [ "${first##*/}" = "$name" ] || continue
    grep -q kubepods "$pid/cgroup" 2>/dev/null && continue
    [ "$proc" != /proc ] || [ "$(stat -L -c '%d:%i' "$pid/root" 2>/dev/null || echo "$ours")" = "$ours" ] || continue
    whose=unsaid
    [ -z "$flags" ] || find_owner
    [ "$whose" = other ] || show
  done
  echo done
}

# The clock is read before the uptime: see parseBootTime.
boot() {
  now=$(date +%s.%N) up=''
  [ ! -r uptime ] || read -r up _ <uptime
  sed -n "s/^btime \(.*\)/boot \1 $now $up/p" stat
}

show() { printf 'process %s %s %s\n' "$pid" "$whose" "$(tr '\n' ' ' 2>/dev/null <"$pid/stat")"; }

# show_all PID...: lists those of the processes that exist.
show_all() {
  cd "$proc" && boot || exit 1
  whose=unsaid
  for pid; do [ ! -r "$pid/stat" ] || show; done
  echo done
}

# Sets whose to `own` if a flag of the process names this node's file, or to `other` if such flags name only other files. $flags
# has one NAME=PATH per line.
find_owner() {
  words=$(tr '\000\012' '\012\001' 2>/dev/null <"$pid/cmdline")
  IFS=$nl
  for flag in $flags; do
    value=$(printf '%s\n' "$words" | awk -v flag="${flag%%=*}" '
      is_next { print; exit }
      !/^-/ { next }
      { word = $0; sub(/^--?/, "", word) }
      word == flag { is_next = 1 }
      index(word, flag "=") == 1 { print substr(word, length(flag) + 2); exit }')
    case $value in
    /*) if [ "$value" = "${flag#*=}" ] || [ "$value" -ef "${flag#*=}" ]; then whose=own; break; else whose=other; fi ;;
    esac
  done
  unset IFS
}

# Checks that the PID still belongs to the same process and has not been reused.
is_life() {
  wanted=$start
  started "$pid"
  [ -n "$start" ] && [ "$start" = "$wanted" ]
}

alive() { if is_life; then echo yes; else echo no; fi; }

signal() {
  is_life || { echo gone; return; }
  kill "-$1" "$pid" 2>/dev/null
  echo sent
}

fail() {
  printf 'failed %s\n' "$1"
  exit 0
}

line() { printf '%s\n' "$1"; }

# Converts NUL-terminated arguments to quoted shell words, one per continuation line. Newlines inside them are preserved.
quoted() { tr '\000\012' '\012\001' | sed "s/'/'\\\\''/g; s/^/'/; s/\$/' \\\\/" | tr '\001' '\012'; }

# Prints the path of a file descriptor if it can be reopened. Pipes, sockets, terminals and deleted files cannot.
output() {
  target=$(readlink "$1") || return 1
  case $target in
  *' (deleted)' | /dev/pts* | /dev/tty* | /dev/console*) ;;
  /*) printf %s "$target" ;;
  esac
}

word() { printf %s "$1" | sed "s/'/'\\\\''/g; 1s/^/'/; \$s/\$/'/"; [ -n "$1" ] || printf "''"; }

# Writes a script that restarts the process, or reports why it cannot. A process must not be stopped unless this has succeeded.
remember() {
  here=$proc/$pid
  exe=$(readlink "$here/exe") || fail "$here/exe"
  exe=${exe%' (deleted)'}
  cwd=$(readlink "$here/cwd") || fail "$here/cwd"
  out=$(output "$here/fd/1") || fail "$here/fd/1"
  err=$(output "$here/fd/2") || fail "$here/fd/2"
  uid=$(sed -n 's/^Uid:[[:space:]]*[0-9]*[[:space:]]*\([0-9]*\).*/\1/p' "$here/status")
  gid=$(sed -n 's/^Gid:[[:space:]]*[0-9]*[[:space:]]*\([0-9]*\).*/\1/p' "$here/status")
  [ -n "$uid" ] && [ -n "$gid" ] || fail "$here/status"
  [ -r "$here/environ" ] && cat "$here/environ" >/dev/null 2>&1 || fail "$here/environ"
  write_record
}

# For records of version 0.1.0: keep NAME saves standard input (arguments or variables), and convert writes a script from that.
keep() { mkdir -p "$record.old" && cat >"$record.old/$1"; }
old_record() { [ -e "$record" ] || cat "${record%.sh}.json" 2>/dev/null; }
convert() {
  here=$record.old
  ( write_record )
  rm -rf "$here"
}

# Writes the restart script from $exe $cwd $out $err $uid $gid, and the files cmdline and environ in $here.
write_record() {
  first=$(tr '\0' '\n' <"$here/cmdline" | head -n 1)
  program=$exe
  # A multi-call binary depends on the name that it was started with. Create a symlink if that name does not resolve to it.
  if [ "${first##*/}" != "${exe##*/}" ]; then
    program=$(cd "$cwd" && command -v "$first") && [ "$(readlink -f "$program")" = "$(readlink -f "$exe")" ] || {
      program=${record%.sh}/${first##*/}
      mkdir -p "${record%.sh}" && ln -sf "$exe" "$program" || fail "$program"
    }
  fi
  as=''
  if [ "$uid:$gid" != "$(id -u):$(id -g)" ]; then
    as=$(command -v setpriv) || fail 'setpriv is not installed'
    as="$as --reuid=$uid --regid=$gid --clear-groups"
  fi
  mkdir -p "${record%/*}" || fail "$record"
  rm -f "$record.new"
  {
    line '#!/bin/sh'
    printf '# %s\n' "$program" "$(tr '\000\012' '  ' <"$here/cmdline" | sed 's/ $//')"
    line 'echo "$$" >"$0.pid"'
    line 'for name in $(env | sed -n "s/^\([A-Za-z_][A-Za-z0-9_]*\)=.*/\1/p"); do unset "$name" 2>/dev/null; done'
    tr '\000\012' '\012\001' <"$here/environ" | sed -n "/^[A-Za-z_][A-Za-z0-9_]*=/{s/'/'\\\\''/g; s/=/='/; s/\$/'/; s/^/export /; p;}" |
      tr '\001' '\012'
    printf 'cd %s || exit 1\n' "$(word "$cwd")"
    printf 'out=%s err=%s log=%s\n' "$(word "$out")" "$(word "$err")" "$(word "$log")"
    line '[ -n "$out" ] && [ -e "$out" ] || out=$log'
    line '[ -n "$err" ] && [ -e "$err" ] || err=$log'
    line 'set -- \'
    quoted <"$here/cmdline"
    line ''
    line 'shift'
    line 'umask 022'
    printf 'exec %s %s "$@" </dev/null >>"$out" 2>>"$err"\n' "$as" "$(word "$program")"
  } >"$record.new" || fail "$record.new"
  chmod 700 "$record.new"
  sync "$record.new"
  mv -f "$record.new" "$record" || fail "$record"
  sync "${record%/*}" "${record%/*/*}"
  echo remembered
}

# Prints the time and the command of the record. Prints nothing if the record or its program is missing.
recorded() {
  program=$(sed -n '2s/^# //p' "$record" 2>/dev/null)
  [ -x "$record" ] && { [ -z "$program" ] || [ -x "$program" ]; } || return 0
  stat -c 'recorded %Y' "$record"
  sed -n '3s/^# /command /p' "$record"
}

# Starts the recorded process, and waits until the script's shell has executed the program.
launch() {
  [ -e "$record" ] || { echo unknown; return; }
  rm -f "$record.pid"
  session=setsid
  command -v setsid >/dev/null 2>&1 || session=''
  $session nohup /bin/sh "$record" </dev/null >"$record.said" 2>&1 &
  tries=0
  while [ "$tries" -lt 50 ]; do
    pid=$(cat "$record.pid" 2>/dev/null)
    if [ -n "$pid" ]; then
      first=$(tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" | head -n 1)
      state=$(sed 's/.*) //; s/ .*//' "/proc/$pid/stat" 2>/dev/null)
      case $first:$state in
      : | :[ZXx]) fail "it ended at once: $(head -n 1 "$record.said")" ;;
      esac
      [ "${first##*/}" = "$name" ] && { echo launched; return; }
    fi
    sleep 0.1 2>/dev/null || sleep 1
    tries=$((tries + 1))
  done
  fail "it did not start"
}
