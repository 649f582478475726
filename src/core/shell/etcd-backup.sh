# shellcheck shell=sh
# Helpers of the scripts that back up etcd's data on its node. $new is the incomplete backup, in a run's directory below $state.

fail() {
  wait
  rm -rf "$new"
  printf 'failed %s\n' "$(printf '%s\n' "$1" | { read -r line; printf %s "$line"; })"
  exit 0
}

make_run_directory() {
  umask 077
  [ ! -L "$state" ] || fail "$state is a link"
  [ ! -d "${new%/*}" ] || return 0
  err=$(mkdir -p "${new%/*}" 2>&1 && sync "$state/runs" "$state" "${state%/*}/" "${state%/*}/.." 2>&1) || fail "$err"
}

# Prints the SHA-256 of its input. OpenSSL uses the processor's SHA and vector instructions, which many builds of sha256sum do not.
digest() {
  case $(openssl dgst -sha256 -r </dev/null 2>/dev/null) in
  e3b0c442*) sum=$(openssl dgst -sha256 -r) ;;
  *) sum=$(sha256sum) ;;
  esac && echo "${sum%% *}"
}

# publish PATH: gives the synced backup its final name.
publish() {
  [ ! -d "$1" ] || rm -rf "$1"
  err=$(mv -f "$new" "$1" 2>&1 && sync "${1%/*}" 2>&1) || fail "$err"
  echo done
}
