# shellcheck shell=sh disable=SC2086,SC2174
# Base functions of the generated script: messages, symlinks below a root, guards, the lock and the step log. POSIX sh.
# INPUTS: the guarded files. OUTPUTS: the state directory (lock, and by-hand-DIGEST with the log, backups and working files).

newline='
'

# Prints a format string with its values. Terminal control characters are removed.
tell() {
  sentence=$1
  shift
  case $* in
  *[!\ -~]*) printf "$sentence\n" "$@" | tr -d '\000-\011\013-\037\177' ;;
  *) printf "$sentence\n" "$@" ;;
  esac
}

stop() {
  tell "$t_stop" "$*" >&2
  return 1
}

# Frequently used functions return their result in a variable, because each command substitution forks a process.

# sha FILE: sets digest to the SHA-256 of the file.
sha() { digest=$(sha256sum <"$1") && digest=${digest%% *}; }

# is_file FILE SHA TRAITS: checks the hash, and the mode, owner and group in a format that coreutils and busybox share.
is_file() { sha "$1" && [ "$digest" = "$2" ] && [ "$(stat -c '%a %u %g' "$1")" = "$3" ]; }

# resolve PATH: sets at to the real path. Symlinks are followed one by one, so that absolute ones stay below $ROOT.
resolve() {
  rest=$1 at='' hops=0
  while [ -n "$rest" ]; do
    part=${rest%%/*}
    case $rest in */*) rest=${rest#*/} ;; *) rest='' ;; esac
    case $part in
    '' | .) continue ;;
    ..) at=${at%/*}; continue ;;
    esac
    if [ -L "$ROOT$at/$part" ]; then
      hops=$((hops + 1))
      [ "$hops" -le 40 ] || return 1
      target=$(readlink "$ROOT$at/$part") || return 1
      case $target in /*) at='' ;; esac
      rest=$target/$rest
    else
      at=$at/$part
    fi
  done
}

differs() {
  differences=$((differences + 1))
  tell "$t_differs" "$@" >&2
}

# guard PATH REALPATH SHA TRAITS: counts in $differences how the file differs from the plan.
guard() {
  resolve "$1" || at='?'
  if [ "$one_by_one" = '' ]; then
    [ "$at" = "$2" ] && [ -f "$ROOT$2" ] || differences=1
    files=$files$ROOT$2$newline digests="$digests$3  $ROOT$2$newline" traits=$traits$4$newline
    return 0
  fi
  if [ "$at" != "$2" ]; then differs "$1" link "$2" "$at"; return 0; fi
  if [ ! -f "$ROOT$2" ]; then differs "$1" presence present absent; return 0; fi
  sha "$ROOT$2" || digest='?'
  [ "$digest" = "$3" ] || differs "$1" sha256 "$3" "$digest"
  found=$(stat -c '%a %u %g' "$ROOT$2") || found='?'
  [ "$found" = "$4" ] || differs "$1" mode/uid/gid "$4" "$found"
}

# compare TABLE...: sets differences. All files are checked in one batch, and individually only to report what differs.
compare() {
  differences=0 one_by_one='' files='' digests='' traits=''
  for table in "$@"; do "$table"; done
  [ -n "$files" ] || return 0
  if [ "$differences" -eq 0 ]; then
    found=$(IFS=$newline; set -f; sha256sum -- $files 2>/dev/null; stat -c '%a %u %g' -- $files 2>/dev/null)
    [ "$found$newline" != "$digests$traits" ] || return 0
  fi
  differences=0 one_by_one=1
  for table in "$@"; do "$table"; done
}

# Checks the files against the plan. Files that the plan writes are checked only until the swap starts.
guards() {
  if [ -e "$W/swapping" ]; then compare guards_read; else compare guards_read guards_written; fi
  [ "$differences" -eq 0 ] || { tell "$t_guards_differ" "$differences" >&2; return 4; }
}

needs() {
  for tool in openssl awk sed sha256sum base64 stat od readlink cmp "$@"; do
    command -v "$tool" >/dev/null 2>&1 || { stop "$t_no_tool $tool"; return 1; }
  done
}

# --- lock and log

# Sets newest to the highest claim. Claims are named by their number, with at least 8 digits.
find_claim() {
  newest=''
  for claim in "$S"/lock/[0-9]*; do
    claim=${claim##*/}
    case $claim in
    *[!0-9]* | ????????????????*) ;;
    ????????*) [ -n "$newest" ] && [ "$claim" -lt "$newest" ] || newest=$claim ;;
    esac
  done
}

newest_claim() { find_claim; printf '%s\n' "$newest"; }

# Allows taking over a claim that is free, or that belongs to a dead process of this script.
may_take() {
  claim=''
  read -r claim <"$1" || [ -n "$claim" ] || return 1
  case $claim in *'"state":"free"'*) return 0 ;; *"\"what\":\"$what\""*) ;; *) return 1 ;; esac
  case $claim in *"\"bootId\":\"$boot\""*) ;; *) return 0 ;; esac
  owner=${claim##*\"processStart\":\"} owner=${owner%%\"*}
  started "${owner%%-*}"
  [ -z "$start" ] || [ "$start" != "${owner#*-}" ]
}

lock() {
  started "$$"
  what="script $D12" mark="$$-$start" boot=''
  { read -r boot </proc/sys/kernel/random/boot_id; } 2>/dev/null
  mkdir -p -m 0700 "$S" && mkdir -p -m 0700 "$W" || return 1
  for claim in "$W"/claim.*; do [ ! -e "$claim" ] || rm -f "$claim"; done
  # OpenSSL before 1.1 writes its seed to the home directory unless RANDFILE is set.
  export RANDFILE="$W/random"
  take_lock >/dev/null || return 5
  find_claim
  token=$newest
  read -r claim <"$S/lock/$token"
  case $claim in *"\"processStart\":\"$mark\""*) ;; *) stop "$t_lock_lost"; return 5 ;; esac
}

# Fails if the lock was lost: a process that breaks the lock creates a higher claim.
fence() { find_claim; [ "$newest" = "$token" ] || stop "$t_lock_lost"; }

unlock() { find_claim; [ "$newest" != "$token" ] || release_lock >/dev/null; }

# Checks whether a run of this script still holds the lock, as it does after being killed.
is_left_locked() {
  find_claim
  [ -n "$newest" ] && read -r claim <"$S/lock/$newest" || return 1
  case $claim in *'"state":"held"'*"\"what\":\"script $D12\""*) return 0 ;; *) return 1 ;; esac
}

note() { printf '%s\n' "$*" >>"$W/log"; }

# step ID COMMAND...: runs the command and logs the result.
step() {
  step_id=$1
  shift
  if "$@"; then note "done $step_id"; else
    tell "$t_step_failed" "$step_id" >&2
    note "failed $step_id"
    return 1
  fi
}
