# shellcheck shell=sh
# Installs and starts manifest-bounce.sh on a node, and reports its progress.

umask 077

# Outside the manifests folder when that is on one file system with its parent; else a dot-named folder inside. It is told with every later question.
find_held() {
  folder=${manifest%/*}
  [ -z "$held" ] || return 0
  beside=${folder%/*}
  beside=${beside:-/}
  [ "$(stat -L -c %d "$folder" 2>/dev/null)" = "$(stat -L -c %d "$beside" 2>/dev/null)" ] || beside=$folder
  held=${beside%/}/.perennial-held/${manifest##*/}
}

# A pid may be another process's by now: ours has the script's path among its words.
is_script() { [ -n "$1" ] && [ -d "/proc/$1" ] && tr '\0' '\n' 2>/dev/null <"/proc/$1/cmdline" | grep -qxF -e "$script"; }

# Sets word and alive.
read_status() {
  word='' said='' alive=no
  if [ -e "$status" ]; then read -r word said <"$status"; fi
  for pid in $said $started; do is_script "$pid" && alive=yes; done
  # What it said at its end, when it has ended meanwhile.
  [ ! -e "$status" ] || read -r word said <"$status"
}

look() {
  find_held
  read_status
  is_folder=no there=no
  [ ! -d "$folder" ] || is_folder=yes
  ! exists "$manifest" || there=yes
  printf 'folder %s\nthere %s\nheld %s\nalive %s\nword %s\n' "$is_folder" "$there" "$held" "$alive" "$word"
}

# One that has said its last word touches nothing more, though its process may take a moment to end.
at_work() {
  case $word in done | stuck | back | failed | conflict) return 1 ;; esac
  [ "$alive" = yes ]
}

# Puts a manifest back that a killed script left in its holding place; a script still at work is left to it.
restore() {
  # Mostly there is nothing in either place.
  folder=${manifest%/*}
  exists "$folder/.perennial-held/${manifest##*/}" || exists "${folder%/*}/.perennial-held/${manifest##*/}" || {
    echo nothing
    return 0
  }
  find_held
  read_status
  if ! exists "$held" || at_work; then echo nothing
  elif ! exists "$manifest"; then
    if mv "$held" "$manifest" 2>/dev/null; then echo restored
    elif exists "$held"; then echo failed
    else echo nothing; fi
  elif cmp -s "$held" "$manifest"; then rm -f "$held" && echo restored
  else printf 'conflict %s\n' "$held"; fi
}

# The script's text is standard input.
launch() {
  mkdir -p "${script%/*}" "${held%/*}" || exit 1
  rm -f "$status" "$script"
  cat >"$script" || exit 1
  chmod 700 "$script"
  cd /
  session=setsid
  command -v setsid >/dev/null 2>&1 || session=''
  $session nohup /bin/sh "$script" </dev/null >/dev/null 2>&1 &
  pid=$!
  # Until it is the script: a child that was forked has its parent's words first.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    [ ! -e "$status" ] && ! is_script "$pid" && kill -0 "$pid" 2>/dev/null || break
    sleep 0.1 2>/dev/null || sleep 1
  done
  echo "pid $pid"
}
