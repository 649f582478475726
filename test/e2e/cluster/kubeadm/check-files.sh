# shellcheck shell=bash
# Checks of the files on the nodes, for `prove`. $WORK/base holds the state at the last `mark`.

# LEAF:ISSUER
LEAVES="apiserver:ca apiserver-kubelet-client:ca front-proxy-client:front-proxy-ca apiserver-etcd-client:etcd/ca
  etcd/server:etcd/ca etcd/peer:etcd/ca etcd/healthcheck-client:etcd/ca"

# Prints the path of a key below pki, without the extension: etcd-ca is etcd/ca.
key_path() { echo "${1/etcd-/etcd\/}"; }

# kubeconfig_data FIELD [FILE]
kubeconfig_data() { awk -v key="$1-data:" '$1 == key {print $2}' "${2:--}" | base64 -d; }

# verifies_in_30_days CA_FILE [CERTIFICATE_FILE]
verifies_in_30_days() { openssl verify -no-CApath -no-CAstore -attime $((EPOCHSECONDS + 30 * DAY)) -CAfile "$@"; }

leaves_are_valid() {
  local leaf certificate key
  for leaf in $LEAVES; do
    certificate=$(stored "$1" "${leaf%:*}.crt") key=$(stored "$1" "${leaf%:*}.key")
    verifies_in_30_days "$(stored "$1" "${leaf#*:}.crt")" "$certificate" || return 1
    [ "$(certificate_key_hash <"$certificate")" = "$(key_hash -in "$key")" ] || fail "$key does not match" || return 1
  done
}

names_and_usages() { openssl x509 -noout -subject -ext subjectAltName,extendedKeyUsage -in "$1" | tr ',' '\n' | tr -d ' ' | sort -u; }

leaves_keep_names() {
  local leaf lost
  for leaf in $LEAVES; do
    leaf=${leaf%:*}.crt
    lost=$(comm -23 <(names_and_usages "$(marked "$1" "$leaf")") <(names_and_usages "$(stored "$1" "$leaf")") | xargs)
    [ -z "$lost" ] || fail "$1: $leaf lost $lost" || return 1
  done
}

# client_certificate HOST KUBECONFIG
client_certificate() {
  if grep -q client-certificate-data "$2"; then kubeconfig_data client-certificate "$2"; else cat "$(kubelet_pem "$1")"; fi
}

kubeconfigs_work() {
  local file files
  mapfile -t files < <(list_kubeconfigs "$1")
  for file in "${files[@]}"; do
    client_certificate "$1" "$file" | verifies_in_30_days <(kubeconfig_data certificate-authority "$file") ||
      fail "$file does not verify in 30 days" || return 1
    on "$1" 'no_proxy=*' timeout 10 kubectl --kubeconfig "${file#"$WORK/$1"}" get --raw /api || fail "$file is rejected" || return 1
  done
}

shared_files_match() {
  local file files=(ca.crt)
  ! is_control_plane "$1" || files+=(ca.key {etcd/ca,front-proxy-ca}.{crt,key} sa.{key,pub})
  for file in "${files[@]}"; do cmp "$(stored m1 "$file")" "$(stored "$1" "$file")" || return 1; done
}

marked_key_hash() { key_hash -in "$(marked m1 "$(key_path "$1").key")"; }
current_key_hash() { key_hash -in "$(stored m1 "$(key_path "$1").key")"; }
key_is_unchanged() { [ "$(current_key_hash "$1")" = "$(marked_key_hash "$1")" ] || fail "$1 has another key"; }

keys_are_private() {
  ! find "$WORK/$1"/{"$KUBE",var/lib/kubelet/pki} -type f \( -name '*.key' -o -name '*.conf' -o -name '*.pem' \) \
    \( -perm /077 -o -path "$WORK/w*ca.key" \) | grep .
}

manifests_are_unchanged() { diff -rq "$WORK/base/$1/$KUBE/manifests" "$WORK/$1/$KUBE/manifests"; }

list_kubeconfigs() { find "$WORK/$1"/{"$KUBE",root/.kube} -maxdepth 1 \( -name '*.conf' -o -name 'kube*.kubeconfig' -o -name config \); }
