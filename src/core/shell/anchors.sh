# shellcheck shell=sh disable=SC2013
# `renew_anchor pem|kubeconfig FILE NEW` replaces each certificate in FILE of the same CA as NEW with NEW. Needs pem.sh.

authority_of() { openssl x509 -noout -subject -issuer -pubkey 2>/dev/null; }
renew_anchor() {
  if [ "$1" = kubeconfig ]; then renew_anchor_data "$2" "$3"; return; fi
  number=0; while [ -n "$(certificate_of "$2" "$number")" ]; do
    if [ "$(certificate_of "$2" "$number" | authority_of)" = "$(authority_of < "$3")" ]; then
      put_certificate "$2" "$number" "$3" > anchor.new && cat anchor.new > "$2"; rm -f anchor.new; fi
    number=$((number + 1)); done
}
renew_anchor_data() {
  for data in $(sed -n 's/^ *certificate-authority-data: *//p' "$1" | tr -d '"' | sort -u); do
    printf %s "$data" | base64 -d > anchor.pem; renew_anchor pem anchor.pem "$2"
    awk -v old="$data" -v new="$(base64 < anchor.pem | tr -d '\n')" '{ i = index($0, old)
      if (i) $0 = substr($0, 1, i - 1) new substr($0, i + length(old)); print }' "$1" > anchor.conf
    cat anchor.conf > "$1"; rm -f anchor.pem anchor.conf; done
}
