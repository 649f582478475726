# shellcheck shell=sh disable=SC2010
# Helpers for runbook steps, which an operator types into a shell. Used with pem.sh and lock.sh.

stop() { echo "STOP: $*" >&2; return 1; }
same() { echo "$1  $2" | sha256sum -c - || stop "$2 changed after the plan was created"; }
user_field() { kubectl config view --kubeconfig "$1" --raw -o jsonpath="{.users[?(@.name==\"$2\")].user.$3}" | base64 -d; }
newest_claim() { ls "$S/lock" 2>/dev/null | grep -E '^[0-9]{8,15}$' | sort -n | tail -n 1; }
may_take() { grep -q '"state":"free"' "$1"; }
certificate_with() {
  n=0
  while one=$(certificate_of "$1" "$n") && [ -n "$one" ]; do
    [ "$(echo "$one" | openssl x509 -outform der | sha256sum)" != "$2  -" ] || { echo "$one"; return; }
    n=$((n + 1))
  done
  stop "$1 does not contain the planned CA certificate"
}
# CAs from older kubeadm have no key identifier. OpenSSL 3 fails if one is requested, and writes the CA serial number by default.
for_issuer() {
  if openssl x509 -in "$1" -noout -text | grep -q 'Subject Key Identifier'; then cat "$2"; return; fi
  grep -v '^authorityKeyIdentifier' "$2"
  case $(openssl version) in "OpenSSL "[3-9]*) echo authorityKeyIdentifier=none ;; esac
}
