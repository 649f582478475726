# shellcheck shell=sh
# Helpers for every script that runs on a host: responses, input, and creating files with their attributes. Needs POSIX sh and the
# userland of CentOS 7, busybox or newer. OUTPUTS: files in the current directory.

umask 077
set -f
owed=0 foreign=0 in_home=0 users=0 reader=none me='' group='' safe='' rooms='' lives='' sums='' bare=0 code=0 opened=/proc/self/fd/4 nl='
'

# Ends a task; every task must exit through here. Discards unread input, so that the next task does not receive it.
finish() {
  [ "$owed" -eq 0 ] || take >/dev/null 2>&1
  printf '.\0'
  exit "$code"
}

# well KIND: responds with success, which lets the next task of a chain start. The exit code must match script-queue.ts.
well() {
  code=42
  answer "$@"
}

answer() {
  out "$@"
  finish
}

has() { command -v "$1" >/dev/null 2>&1; }

# failed_with MESSAGE STRERROR: a program's message ends with this error. uutils (the coreutils of Ubuntu 26.04) may append " (os error 2)".
failed_with() { case ${1% (os error *)} in *"$2") ;; *) return 1 ;; esac; }

# Copies this task's input and no more. The dd of early uutils reads ahead on its standard input, but not in a file that it opens.
take() {
  size=$owed
  owed=0
  if [ "$reader" = last ]; then cat
  elif [ "$size" -eq 0 ]; then return 0
  elif [ -p /dev/stdin ] && [ -r /dev/stdin ]; then dd if=/dev/stdin bs="$size" count=1 iflag=fullblock
  else dd bs="$size" count=1 iflag=fullblock
  fi
}

# Syncs the file on descriptor 4; sets err. Without notrunc the dd of uutils empties a file that is its standard output.
sync_open_file() { err=$(dd if=/dev/null conv=notrunc,fsync 2>&1 >&4); }

# missing PATH: confirms that a path was not found because it did not exist. Responds with any other error.
missing() {
  err=$(stat -c '' "$1" 2>&1) && return 0
  failed_with "$err" 'No such file or directory' || answer unreadable "$err"
}

# Checks that the current directory is listable, which an empty glob does not show. Ignores an entry that vanishes while ls reads
# it.
listable() {
  set +f
  set -- *
  set -f
  [ ! -e "./$1" ] || return 0
  err=$(ls . 2>&1 >/dev/null) && return 0
  failed_with "$err" 'No such file or directory' || answer unreadable "$err"
}

# regular PATH: responds with the file type unless the path is a regular file, so that special files are never opened.
regular() {
  if [ -L "$1" ]; then answer irregular link
  elif [ -f "$1" ]; then return 0
  elif [ -d "$1" ]; then answer irregular directory
  elif [ -p "$1" ]; then answer irregular fifo
  elif [ -c "$1" ]; then answer irregular character-device
  elif [ -b "$1" ]; then answer irregular block-device
  elif [ -S "$1" ]; then answer irregular socket
  fi
  missing "$1"
  answer unreadable 'No such file or directory'
}

# opens FILE: checks that the file is readable, and sets err if not. Forks a process only on failure.
opens() {
  { { :; } <"$1"; } 2>/dev/null || err=$( { { :; } <"$1"; } 2>&1)
}

# sha FILE: sets digest.
sha() {
  digest=$( { sha256sum <"$1"; } 2>&1) || answer unreadable "$digest"
  digest=${digest%% *}
}

# is_safe UID MODE: checks that no other user can replace the entries of a directory with this owner and mode.
is_safe() {
  case $1 in 0 | "$me") ;; *) return 1 ;; esac
  case $2 in
  [1357]???) ;;
  *[2367]? | *[2367]) return 1 ;;
  esac
}

# survey FOLDER...: runs once in the parent shell of the tasks. Sets the current user and group, and lists the safe directories,
# which the tasks do not check again. Only their trusted owners can change or redirect them later. That holds only below safe
# parents, so pass outer directories first; the first unsafe one ends the list.
survey() {
  seen=$(stat -L -c '%u:%g %a %n' /proc/self/ "$@" 2>/dev/null)
  IFS=$nl
  for line in $seen; do
    ids=${line%% *} line=${line#* }
    if [ "${line#* }" = /proc/self/ ]; then me=${ids%:*} group=${ids#*:}
    elif is_safe "${ids%:*}" "${line%% *}"; then safe=$safe${line#* }$nl
    else break
    fi
  done
  unset IFS
}

# may_be_foreign FOLDER MODE: checks whether another user may own this directory. Kubespray gives the cluster's configuration to the
# users kube and etcd. They can exchange entries at any time, so the caller must hold the directory, change a new file only
# through its descriptor, and rename it with mv -T. If $in_home is 1, it also accepts a user's directories, and then sets users
# to 1: the caller may replace only a file of that user.
may_be_foreign() {
  case $in_home:${1#"$ROOT"} in
  1:/home/?*) users=1 ;;
  ?:/etc/kubernetes/* | ?:/etc/etcd/* | ?:/etc/ssl/etcd/*) is_safe 0 "$2" || return 1 ;;
  *) return 1 ;;
  esac
  case $(mv -fT 2>&1) in *' option'*) return 1 ;; esac
}

# safe_folders FOLDER...: responds with the directories that another user can write to, outermost first, if there are any. Such a
# user could redirect a path. If $foreign is 1, it accepts the directories that may_be_foreign accepts.
safe_folders() {
  for each; do
    shift
    case $nl$safe in *"$nl$each$nl"*) ;; *) set -- "$@" "$each" ;; esac
  done
  [ "$#" -gt 0 ] || return 0
  [ -n "$me" ] || me=$(id -u)
  modes=$(stat -L -c '%u %a' "$@" 2>&1) || answer failed open-directory "$modes"
  IFS=$nl unsafe=0
  for line in $modes; do
    if ! is_safe "${line%% *}" "${line#* }" && ! { [ "$foreign" = 1 ] && may_be_foreign "$1" "${line#* }"; }; then
      [ "$unsafe" = 1 ] || out unsafe
      unsafe=1
      out "$1" "$line $(stat -L -c %g "$1" 2>/dev/null)"
    fi
    shift
  done
  unset IFS
  [ "$unsafe" = 0 ] || finish
}

# --- creating files: $mode $uid $gid $mtime $xattrs $context $like $sha describe the result; $bare is 1 if $like has no labels

drop() {
  rm -f "./$draft"
  answer "$@"
}

# put NAME: writes the input to a new file, which has mode 0600 before its first byte and is complete and synced on return.
# The file is opened once, and then changed only through descriptor 4, because its name may meanwhile refer to another file.
put() {
  draft=$1
  if [ -e "./$draft" ] || [ -L "./$draft" ]; then err=$(rm -f "./$draft" 2>&1) || answer failed create "$err"; fi
  set -C
  { { fill; } 4>"./$draft"; } 2>/dev/null && return 0
  err=$( { { :; } >"./$draft"; } 2>&1) || answer failed create "$err"
  drop failed create unknown
}

fill() {
  set +C
  # With set -C, the shell still opens an existing device or FIFO.
  [ -f "$opened" ] || drop failed create 'File exists'
  size=$owed
  err=$(take 2>&1 >&4) || { owed=0; drop failed write "$err"; }
  owed=0
  is_owned || own
  label
  err=$(chmod "$mode" "$opened" 2>&1) || drop failed chmod "$err"
  [ -z "$mtime" ] || age
  # The dd of uutils opens the file again, which the mode may forbid.
  sync_open_file || { failed_with "$err" 'Permission denied' && err=$(sync "$opened" 2>&1); } || drop failed fsync "$err"
  err=$( { sha256sum <"$opened"; } 2>&1) || drop failed read-back "$err"
  [ "${err%% *}" = "$sha" ] || drop mismatch "${err%% *}"
}

# Checks, without forking, that the new file already has the required owner and group.
is_owned() {
  [ -z "$uid" ] || { [ "$uid" = "$me" ] && [ -O "$opened" ]; } || return 1
  [ -z "$gid" ] || { [ "$gid" = "$group" ] && [ -G "$opened" ]; }
}

own() {
  ids=$(stat -L -c '%u:%g' "$opened" 2>&1) || drop failed chown "$ids"
  wanted=${uid:-${ids%:*}}:${gid:-${ids#*:}}
  [ "$ids" = "$wanted" ] || err=$(chown "$wanted" "$opened" 2>&1) || drop failed chown "$err"
}

# Sets the modification time. Falls back to whole seconds for a touch that accepts no fractions.
age() {
  touch -c -d "@$mtime" "$opened" 2>/dev/null && return 0
  err=$(touch -c -d "@${mtime%.*}" "$opened" 2>&1) || drop failed utimes "$err"
}

label() {
  if [ -n "$xattrs" ]; then
    if has setfattr; then restore_labels "$xattrs"
    elif [ -n "$context" ] && [ -e /sys/fs/selinux/enforce ]; then
      err=$(chcon -- "$context" "$opened" 2>&1) || drop failed labels "$err"
    fi
  elif [ -n "$like" ] && [ "$bare" = 0 ]; then copy_labels
  fi
}

# labels_of FILE: sets labels to the extended attributes in getfattr format, or to the SELinux context if getfattr is missing.
labels_of() {
  labels=''
  if has getfattr; then
    labels=$(getfattr -d -m - -e base64 --absolute-names "$1" 2>/dev/null) || answer unreadable getfattr
  elif [ -e /sys/fs/selinux/enforce ]; then
    labels=$(stat -L -c '%C' "$1" 2>&1) || answer unreadable "$labels"
  fi
}

copy_labels() {
  if has getfattr && has setfattr; then
    labels=$(getfattr -d -m - -e base64 --absolute-names "$like" 2>/dev/null) || drop failed labels getfattr
    case $labels in *"$nl"*) restore_labels "${labels#*"$nl"}" ;; esac
  elif [ -e /sys/fs/selinux/enforce ]; then
    err=$(cp --attributes-only --preserve=context,xattr "$like" "$opened" 2>&1) || drop failed labels "$err"
  fi
}

restore_labels() {
  err=$(printf '# file: %s\n%s\n' "$opened" "$1" | setfattr --restore=- 2>&1) || drop failed labels "$err"
}

# move FROM TO: renames like rename(2), and never moves into a directory. Sets err.
move() {
  err=$(mv -fT "$1" "$2" 2>&1) && return 0
  case $err in *' option'*) ;; *) return 1 ;; esac
  [ ! -d "$2" ] || { err='Is a directory'; return 1; }
  err=$(mv -f "$1" "$2" 2>&1)
}

# link_new FROM TO: links like link(2), which fails rather than overwrite. Sets err. uutils has a different message for EEXIST.
link_new() {
  err=$(ln -T "$1" "$2" 2>&1) && return 0
  ! failed_with "$err" 'Already exists' || err='File exists'
  case $err in *' option'*) ;; *) return 1 ;; esac
  [ ! -d "$2" ] || { err='File exists'; return 1; }
  err=$(ln "$1" "$2" 2>&1)
}

# Syncs a directory. An older sync ignores the name and syncs everything, which is slow but correct.
sync_folder() { err=$(sync "$1" 2>&1) || answer failed sync-directory "$err"; }
