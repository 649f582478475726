# shellcheck shell=sh
# Checks whether a file on a host can be replaced, without changing anything.

# Responds with the error that a write would fail with, or with the free space.
preflight() {
  aim "$path"
  if [ "$state" = nowhere ]; then to_missing; found=absent; else glance; fi
  [ "$users" = 0 ] || { [ "$found" != absent ] && is_users "${ids%:*}"; } || refuse_users
  case $nl$rooms in
  *"$nl$ROOT$at/ "*) ;;
  *) forecast "$ROOT$at/" ;;
  esac
  may_create
  if [ "$found" != absent ]; then
    may_replace
    may_give
  fi
  room=$nl$rooms
  room=${room#*"$nl$ROOT$at/ "}
  room=${room%%"$nl"*}
  [ -n "$room" ] || answer failed create "$rooms"
  [ -n "$me" ] || me=$(id -u)
  answer room "$room" "$me"
}

# forecast FOLDER...: collects the free space, mount points and read-only state. The parent shell calls it for all directories,
# and a task for one that a symlink led to. rmdir(2) of a missing name detects a read-only file system, because it reports EROFS
# first.
forecast() {
  rooms=$(stat -f -c '%n %S %f %a %c %d' "$@" 2>&1)
  points=$(sed 's/^\([^ ]* \)\{4\}\([^ ]*\) .*/\2/' /proc/self/mountinfo)
  for each; do
    shift
    set -- "$@" "$each.perennial-none-0"
  done
  sealed=$(rmdir "$@" 2>&1)
}

# Like look, but collects only what the preflight needs, without hashing the file.
glance() {
  found=absent
  if [ ! -e "./$name" ] && [ ! -L "./$name" ]; then
    missing "./$name"
    return 0
  fi
  regular "./$name"
  traits=$(stat -c '%d %s %u:%g' "./$name" . 2>&1) || answer unreadable "$traits"
  device=${traits##*"$nl"} traits=${traits%%"$nl"*}
  found=present ids=${traits##* } size=${traits#* }
  [ "${size%% *}" -le 1048576 ] || answer large "${size%% *}"
  opens "./$name" || answer unreadable "$err"
}

# Checks that a file can be created here. If any directory was read-only, tests this one: in some shells, -w is always true for
# root.
may_create() {
  case $sealed in
  *'Read-only file system'*)
    sealed=$(rmdir ./.perennial-none-0 2>&1)
    ! failed_with "$sealed" 'Read-only file system' || answer failed create "$sealed"
    ;;
  esac
  [ -w . ] && [ -x . ] || answer failed create 'Permission denied'
}

# Opens the file for writing through a descriptor, because opening its name would create the target of a dangling link.
reopen() { { { :; } <>/proc/self/fd/3; } 3<"./$name"; }

# An immutable file refuses to be opened for writing; a mount point cannot be renamed over.
may_replace() {
  { reopen; } 2>/dev/null || err=$(reopen 2>&1) ||
    case $err in
    *'Permission denied') ;;
    *) answer failed rename "$err" ;;
    esac
  [ "${traits%% *}" = "${device%% *}" ] || answer failed rename 'Device or resource busy'
  here=${real%/}$at/$name
  for point in $points; do
    case $point in *\\*) point=$(printf '%b' "$(printf '%s' "$point" | sed 's/\\/\\0/g')") ;; esac
    [ "$point" != "$here" ] || answer failed rename 'Device or resource busy'
  done
}

# Checks that the new file can get the same owner and group. Only root can assign a file to another user.
may_give() {
  [ -n "$me" ] || me=$(id -u)
  [ "$me" -ne 0 ] || return 0
  case " $(id -G) " in *" ${ids#*:} "*) ;; *) answer failed chown 'Operation not permitted' ;; esac
  [ "${ids%:*}" = "$me" ] || answer failed chown 'Operation not permitted'
}
