# shellcheck shell=sh disable=SC2086,SC2209
# Reads many files of a host with few processes, in the same way as host-files.sh reads one. INPUTS: files below the root.

# read_files NUMBER PATH...: read_file for each, whose answers have the numbers from NUMBER on. Plain files behind no link are read in one
# go, what is odd is read alone. An answer that is left out is asked for once more, alone: nothing here has to explain itself.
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

# Sets kind, without any program, and p to the file or to the first thing on its way that is not there. Odd are links, names that programs
# print in their own way, and files without a size, since those of /proc have none.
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

# As missing, for all of them.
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

# The bytes of all, then what belongs to each. A file that is changed, replaced or moved meanwhile is noticed.
show_files() {
  before=$(stat -c '%d:%i:%Z %s %a %u %g %Y %y links=%h:%i %F' "$@" 2>/dev/null) || exit
  total=0
  IFS=$nl
  for line in $before; do
    case $line in *' regular file') line=${line#* } ;; *) exit ;; esac
    [ "${line%% *}" -le "$limit" ] || exit
    total=$((total + ${line%% *}))
  done
  unset IFS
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

# Sets labels and folders of the next file; those that lie together have the same folders.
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
