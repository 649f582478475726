# shellcheck shell=sh disable=SC2086,SC2209
# Reads many files of a host with few processes, in the same way as host-files.sh reads one. INPUTS: files below the root.

# read_files NUMBER PATH...: responds like read_file for each path, numbering the responses from NUMBER. Regular files with no
# symlink in their path are read in one batch, and others individually. On any problem it can simply exit, because the caller
# requests missing responses again, one by one.
read_files() {
  [ -d "$ROOT/" ] || exit
  number=$1 numbers='' gone='' gone_numbers=''
  shift
  for path; do
    shift
    tell_kind
    case $kind in
    file) set -- "$@" "$p" && numbers="$numbers$number " ;;
    gone) gone=$gone$p$nl gone_numbers="$gone_numbers $number" ;;
    odd) printf '=%s\0' "$number" && ( read_file ) ;;
    esac
    number=$((number + 1))
  done
  [ -z "$gone" ] || show_gone
  [ "$#" -eq 0 ] || show_files "$@"
}

# list_folders NUMBER PATH...: responds like list_folder for each path. Most of them are missing, and those share one check.
list_folders() {
  [ -d "$ROOT/" ] || exit
  number=$1 gone='' gone_numbers=''
  shift
  for path; do
    tell_kind
    if [ "$kind" = gone ] && [ -d "${p%/*}/" ]; then gone=$gone$p$nl gone_numbers="$gone_numbers $number"
    else printf '=%s\0' "$number" && ( list_folder )
    fi
    number=$((number + 1))
  done
  [ -z "$gone" ] || show_gone
}

# Sets kind (file, gone or odd) without forking, and p to the file or to its first missing path component. Odd means a symlink, a
# name that programs would escape, or a file of size 0, as in /proc.
tell_kind() {
  p=$ROOT rest=$path kind=odd
  case $p/$rest in *[!A-Za-z0-9/._@:+-]*) return 0 ;; esac
  while [ -n "$rest" ]; do
    p=$p/${rest%%/*}
    [ ! -L "$p" ] || return 0
    [ -e "$p" ] || { kind=gone; return 0; }
    case $rest in */*) rest=${rest#*/} ;; *) rest='' ;; esac
  done
  [ ! -f "$p" ] || [ ! -s "$p" ] || kind=file
}

# Responds for all missing files, after the same check that missing does.
show_gone() {
  IFS=$nl
  for line in $(stat -c '' $gone 2>&1); do
    failed_with "$line" 'No such file or directory' || gone_numbers=''
  done
  unset IFS
  for number in $gone_numbers; do
    printf '=%s\0' "$number"
    out absent ''
    printf '.\0'
  done
}

# Prints the contents of all files, and then the attributes of each. Exits if a file is changed, replaced or moved meanwhile.
show_files() {
  before=$(stat -c '%d:%i:%Z %s %a %u %g %Y %y links=%h:%i %F' "$@" 2>/dev/null) || exit
  total=0 small='' large=''
  IFS=$nl
  for line in $before; do
    case $line in *' regular file') line=${line#* } ;; *) exit ;; esac
    p=$1 number=${numbers%% *} numbers=${numbers#* }
    shift
    if [ "${line%% *}" -le "$limit" ]; then
      set -- "$@" "$p"
      small="$small$number " total=$((total + ${line%% *}))
    else
      large=1
      printf '=%s\0' "$number"
      out large "${line%% *}"
      printf '.\0'
    fi
  done
  unset IFS
  numbers=$small
  if [ -n "$large" ]; then
    [ "$#" -eq 0 ] || show_files "$@"
    return
  fi
  printf '#%s ' "$total"
  cat "$@" 2>/dev/null | base64
  printf '\0'
  every='' parent='' folders=''
  if [ "$labelled" = 1 ] && has getfattr; then
    every=$(getfattr -d -m - -e base64 --absolute-names "$@" 2>/dev/null)$nl$nl$nl || exit
  fi
  [ "$(stat -c '%d:%i:%Z %s %a %u %g %Y %y links=%h:%i %F' "$@" 2>/dev/null)" = "$before" ] || exit
  for p; do
    traits=${before%%"$nl"*} before=${before#*"$nl"}
    traits=${traits#* } labels=''
    [ "$labelled" = 0 ] || beside
    printf '=%s\0' "${numbers%% *}"
    out present "${p#"$ROOT"}" 0 "$traits" "$labels" "$folders"
    printf '&%s\0' "${traits%% *}"
    out 0
    printf '.\0'
    numbers=${numbers#* }
  done
}

# Sets labels and folders for the file $p. Consecutive files in one directory reuse folders.
beside() {
  case $every in
  "# file: $p$nl"*) labels=${every%%"$nl$nl"*} every=${every#*"$nl$nl"} ;;
  '') labels_of "$p" ;;
  esac
  [ "$parent" != "${p%/*}" ] || return 0
  parent=${p%/*} rest=${p#"$ROOT/"} at=$ROOT
  set -- "$at/"
  while :; do
    case $rest in */*) at=$at/${rest%%/*} rest=${rest#*/} ;; *) break ;; esac
    set -- "$@" "$at/"
  done
  folders=$(stat -c '%a %u %g' "$@" 2>/dev/null) || exit
}
