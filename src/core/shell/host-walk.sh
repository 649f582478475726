# shellcheck shell=sh
# Resolves a path on a host one component at a time. Symlinks are resolved against the root, and the shell holds each directory.

# Removes leading slashes and "." components from the remaining symlink target.
trim() {
  while :; do
    case $link in
    /*) link=${link#/} ;;
    ./*) link=${link#./} ;;
    .) link='' ;;
    *) break ;;
    esac
  done
}

# walk PATH KEEP: resolves PATH. Sets at (its directory on the node), name, linked, dangling, and state (found, absent, or nowhere
# if the directory is missing).
# KEEP=all rejects directories on the path that others can write to, and KEEP=held does so with the exception of may_be_foreign.
# KEEP=folders stores their modes and owners in $folders.
walk() {
  rest=$1 keep=$2 link='' at='' name='' linked=0 hops=0 dangling='' folders='' target='' users=0
  case $1 in home/*/*/*/*) in_home=0 ;; home/*/.kube/*) in_home=1 ;; *) in_home=0 ;; esac
  set --
  [ -d "$ROOT/" ] || answer rootless
  while :; do
    if [ "$keep" = all ] || [ "$keep" = held ] || { [ "$keep" = folders ] && [ -z "$link" ]; }; then set -- "$@" "$ROOT$at/"; fi
    if [ -n "$link" ]; then
      part=${link%%/*} from=link
      case $link in */*) link=${link#*/} ;; *) link='' ;; esac
      trim
    elif [ -n "$rest" ]; then
      part=${rest%%/*} from=path
      case $rest in */*) rest=${rest#*/} ;; *) rest='' ;; esac
    else answer irregular directory
    fi
    if [ "$part" = .. ]; then
      [ -n "$at" ] || [ -z "$ROOT" ] || answer refused "$target"
      at=${at%/*}
      continue
    fi
    p=$ROOT$at/$part
    if [ -L "$p" ]; then follow
    elif [ -n "$link$rest" ]; then
      if [ -d "$p" ]; then at=$at/$part; continue; fi
      [ ! -e "$p" ] || answer unreadable 'Not a directory'
      state=nowhere
      break
    else
      name=$part state=absent
      [ ! -e "$p" ] || state=found
      break
    fi
  done
  if [ "$state" != found ]; then
    missing "$p"
    [ "$from" = path ] || dangling=$at/$part${link:+/$link}
  fi
  case $keep in
  all) foreign=0; safe_root && safe_folders "$@" ;;
  held) foreign=0; safe_root && foreign=1 && safe_folders "$@" ;;
  folders) folders=$(stat -c '%a %u %g' "$@" 2>&1) || answer unreadable "$folders" ;;
  esac
}

follow() {
  hops=$((hops + 1))
  [ "$hops" -le 40 ] || answer unreadable 'Too many levels of symbolic links'
  target=$(readlink -n "$p" && echo .) || answer unreadable again
  target=${target%.} linked=1 in_home=0
  case $target in /*) at='' ;; esac
  link=$target/$link
  trim
}

# Changes to the resolved directory, so that later names are looked up in it even if its path is redirected.
enter() {
  cd -P "$ROOT/" 2>/dev/null && real=$PWD && cd -P "$ROOT$at/" 2>/dev/null || answer unreadable 'Permission denied'
  [ "$PWD" = "${real%/}$at" ] || [ "$PWD" = "${real%/}$at/" ] || answer unreadable again
  # bash resolves the path before it changes the directory, so its PWD does not show a link that appeared in between.
  [ -z "${BASH_VERSION:-}" ] || [ "$(readlink /proc/self/cwd)" = "$PWD" ] || answer unreadable again
}

# aim PATH [KEEP]: resolves a path for writing and enters its directory. Rejects dangling symlinks and those that leave the allowed
# trees.
aim() {
  walk "$1" "${2:-held}"
  [ -z "$dangling" ] || answer refused "$dangling"
  [ "$state" != nowhere ] || return 0
  [ "$linked" = 0 ] || in_trees "$at/$name" || answer refused "$at/$name"
  enter
}

# to_missing: after a walk with state nowhere, enters the parent of the missing directory $part. Responds with an error unless
# only that directory is missing, it is inside an allowed tree, and the path has no symlink.
to_missing() {
  walk "$path" all
  [ "$linked" = 0 ] && [ -n "$rest" ] && in_trees "$at/$part" || answer failed open-directory 'No such file or directory'
  case $rest in */*) answer failed open-directory 'No such file or directory' ;; esac
  enter
}

# look: sets found to the SHA-256 of the file, or to absent, and traits to its size, mode, owner and time.
look() {
  found=absent traits=''
  [ "$state" != nowhere ] || return 0
  if [ ! -e "./$name" ] && [ ! -L "./$name" ]; then
    missing "./$name"
    return 0
  fi
  regular "./$name"
  traits=$(stat -c '%s %a %u %g %Y %y' "./$name" 2>&1) || answer unreadable "$traits"
  [ "${traits%% *}" -le 1048576 ] || answer large "${traits%% *}"
  sha "./$name"
  found=$digest
}

# is_users UID: checks that this user, who is not root, owns the current directory. A directory on a network file system does not
# count, because several nodes would then replace the same file with different contents.
is_users() {
  case $(stat -f -c %T . 2>/dev/null) in nfs* | smb* | cifs | ceph | fuse* | lustre | gpfs) return 1 ;; esac
  [ "$1" != 0 ] && [ "$1" = "$(stat -c %u . 2>/dev/null)" ]
}

# Responds with the directories on $path that belong to a user.
refuse_users() {
  walk "$path" all
  answer unreadable again
}
