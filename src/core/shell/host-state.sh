# shellcheck shell=sh
# The state directory operations on a host. INPUTS and OUTPUTS: everything below one 0700 directory. Its safety relies on
# host-base.sh, and on the shell's working directory being the directory that was checked.

# Responds with an error if the path is a symlink, or exists and is not a directory.
refuse_link() {
  [ ! -L "$1" ] || answer state-link "$1" "$(readlink "$1")"
  [ -d "$1" ] || [ ! -e "$1" ] || answer state-not-directory "$1"
}

# Runs once in the parent shell of the tasks. Sets mine to the owner and mode of the state directory, if it and its parents are
# safe.
look_ahead() {
  mine=''
  survey "$@" "$STATE/"
  case $nl$safe in
  *"$nl$STATE/$nl")
    mine=${seen##*"$nl"}
    mine=${mine%" $STATE/"}
    mine="${mine%%:*} ${mine#* }"
    ;;
  esac
}

# Changes to the state directory, or responds with the reason why it cannot be trusted.
enter_state() {
  refuse_link "$UP"
  refuse_link "$STATE"
  if [ ! -d "$STATE" ]; then
    mine=''
    if err=$(stat -c '' "$STATE" 2>&1); then refuse_link "$STATE"
    else
      failed_with "$err" 'No such file or directory' || answer state-unreadable "$err"
      [ "$1" = make ] || answer missing
      make_state
    fi
  fi
  cd -P "$STATE" 2>/dev/null || answer state-unreadable 'Permission denied'
  [ -n "$me" ] || me=$(id -u)
  [ -n "$mine" ] || mine=$(stat -c '%u %a' . 2>&1) || answer state-unreadable "$mine"
  [ "${mine%% *}" = "$me" ] || answer state-owned "$STATE" "${mine%% *}"
  case ${mine#* } in *[2367]? | *[2367]) answer state-open "$STATE" "${mine#* }" ;; esac
  safe_above
  [ "$1" = look ] || [ "${mine#* }" = 700 ] || err=$(chmod 0700 . 2>&1) || answer failed chmod "$err"
}

make_state() {
  make_above
  err=$(mkdir -m 0700 "$STATE" 2>&1) || [ -d "$STATE" ] || answer failed mkdir "$err"
  sync_folder "$UP"
  refuse_link "$STATE"
}

# above PARENT FOLDER: creates a missing parent of the state directory as an ordinary system directory.
above() {
  [ ! -d "$2" ] || return 0
  err=$(mkdir -m 0755 "$2" 2>&1) || [ -d "$2" ] || answer failed mkdir "$err"
  sync_folder "$1"
}

# inner PARENT FOLDER: creates a missing private subdirectory. Both paths are relative to the state directory.
inner() {
  ! exists "./$2" || return 0
  err=$(mkdir -m 0700 "./$2" 2>&1) || [ -d "./$2" ] || answer failed mkdir "$err"
  sync_folder "./$1"
}

state_read() {
  enter_state look
  [ ! -L "./$file" ] || answer unreadable 'Too many levels of symbolic links'
  if [ ! -e "./$file" ]; then
    missing "./$file"
    answer missing
  fi
  regular_state
  opens "./$file" || {
    exists "./$file" || answer missing
    answer unreadable "$err"
  }
  out bytes
  printf '+'
  base64 <"./$file" 2>/dev/null
  ended=$?
  printf '\0'
  out "$ended"
  finish
}

regular_state() {
  [ ! -d "./$file" ] || answer unreadable 'Is a directory'
  [ -f "./$file" ] || answer unreadable 'Operation not supported'
}

state_list() {
  enter_state look
  if ! exists "./$file"; then
    missing "./$file"
    answer missing
  fi
  cd "./$file" 2>/dev/null || answer unreadable 'Not a directory'
  listable
  out names
  set +f
  for name in .* *; do
    case $name in . | .. | .new-*) continue ;; esac
    ! exists "./$name" || out "$name"
  done
  finish
}

# Responds with the user ID, the file system's block counts, and a line "BYTES ./RUN/PATH" for each file of an etcd backup.
state_measure() {
  enter_state look
  cd "./$file" 2>/dev/null || answer missing
  set +f
  set --
  for name in ./*/etcd-* ./*/etcd-*/member/*/*; do
    [ ! -f "$name" ] || set -- "$@" "$name"
  done
  [ $# -gt 0 ] || answer missing
  answer sizes "$me" "$(stat -f -c '%S %b %f %a' . 2>/dev/null)" "$(stat -c '%s %n' "$@" 2>/dev/null)"
}

state_remove() {
  enter_state look
  if ! exists "./$file"; then
    missing "./$file"
    answer done
  fi
  err=$(rm -rf "./$file" 2>&1) || answer failed remove "$err"
  sync_folder "./$parent"
  answer done
}

state_create() {
  enter_state make
  make_inner
  ! exists "./$file" || answer exists
  put "$temporary"
  if ! link_new "./$temporary" "./$file"; then
    ! failed_with "$err" 'File exists' || drop exists
    drop failed create "$err"
  fi
  rm -f "./$temporary"
  sync_folder "./$parent"
  answer created
}

state_append() {
  enter_state make
  make_inner
  [ ! -L "./$file" ] || answer failed create 'Too many levels of symbolic links'
  new=0
  if ! exists "./$file"; then new=1; elif [ ! -f "./$file" ]; then answer failed create 'Is a directory'; fi
  { { :; } >>"./$file"; } 2>/dev/null || err=$( { { :; } >>"./$file"; } 2>&1) || answer failed create "$err"
  { append_input; } 4>>"./$file" || answer failed create unknown
  [ "$new" = 0 ] || sync_folder "./$parent"
  answer done
}

# Appends the input. A partial write is not truncated, because other processes may have appended after it.
append_input() {
  size=$owed
  # Through cat: the dd of uutils overwrites a file that is its standard output, even if it is open for appending.
  # The messages of dd are dropped, because they would interleave with those of cat, whose status decides.
  err=$( { take 2>/dev/null | cat >&4; } 2>&1) || { owed=0; answer failed write "$err"; }
  owed=0
  sync_open_file || answer failed fsync "$err"
}

state_keep() {
  enter_state make
  make_inner
  kept=''
  if exists "./$file"; then
    [ ! -L "./$file" ] || answer unreadable 'Too many levels of symbolic links'
    regular_state
    sha "./$file"
    kept=$digest
  fi
  if [ "$kept" != "$sha" ]; then
    put "$temporary"
    move "./$temporary" "./$file" || drop failed rename "$err"
    sync_folder "./$parent"
  fi
  liken_folders
  answer done
}

# liken FOLDER...: applies the modes and owners in $folders, one line per directory. All are read before any is changed.
liken() {
  now=$(stat -c '%a %u:%g' "$@" 2>&1) || answer failed chmod-folders "$now"
  for each; do
    is=${now%%"$nl"*} now=${now#*"$nl"} be=${folders%%"$nl"*} folders=${folders#*"$nl"}
    [ "${is#* }" = "${be#* }" ] || err=$(chown "${be#* }" "$each" 2>&1) || answer failed chmod-folders "$err"
    [ "${is%% *}" = "${be%% *}" ] || err=$(chmod "${be%% *}" "$each" 2>&1) || answer failed chmod-folders "$err"
  done
}
