# shellcheck shell=sh
# Installs and starts manifest-restart.sh on a node, and reports its progress.

umask 077

# Sets held, the manifest's temporary path, unless the caller has passed it. Its hidden directory is next to the manifests
# directory if both are on one file system, and inside it otherwise.
find_held() {
  folder=${manifest%/*}
  [ -z "$held" ] || return 0
  beside=${folder%/*}
  beside=${beside:-/}
  [ "$(stat -L -c %d "$folder" 2>/dev/null)" = "$(stat -L -c %d "$beside" 2>/dev/null)" ] || beside=$folder
  held=${beside%/}/.perennial-held/${manifest##*/}
}

# Checks that the PID has not been reused: our process has the script's path in its arguments.
is_script() { [ -n "$1" ] && [ -d "/proc/$1" ] && tr '\0' '\n' 2>/dev/null <"/proc/$1/cmdline" | grep -qxF -e "$script"; }

# Sets word to the script's last status, and alive to whether it is running.
read_status() {
  word='' said='' alive=no
  if [ -e "$status" ]; then read -r word said <"$status"; fi
  for pid in $said $started; do is_script "$pid" && alive=yes; done
  # Read the status again, because the script may have finished in the meantime.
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

# Checks whether the script is still working. After its final status it changes nothing, though it may take a moment to exit.
at_work() {
  case $word in done | stuck | back | failed | conflict) return 1 ;; esac
  [ "$alive" = yes ]
}

# Restores a manifest that a killed script left in the holding directory. Does nothing while the script is still running.
restore() {
  # Fast path: usually neither holding directory has the manifest.
  folder=${manifest%/*}
  exists "$folder/.perennial-held/${manifest##*/}" || exists "${folder%/*}/.perennial-held/${manifest##*/}" || {
    echo nothing
    return 0
  }
  find_held
  read_status
  if ! exists "$held" || at_work; then echo nothing
  elif ! exists "$manifest"; then
    if mv "$held" "$manifest" 2>/dev/null; then
      sync "$folder"
      echo restored
    elif exists "$held"; then echo failed
    else echo nothing; fi
  elif cmp -s "$held" "$manifest"; then rm -f "$held" && echo restored
  else printf 'conflict %s\n' "$held"; fi
}

# Installs the script from standard input, starts it in the background, and prints its PID.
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
  # Wait for the exec: until then, the forked child has the arguments of its parent.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    [ ! -e "$status" ] && ! is_script "$pid" && kill -0 "$pid" 2>/dev/null || break
    sleep 0.1 2>/dev/null || sleep 1
  done
  echo "pid $pid"
}
