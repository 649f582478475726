# shellcheck shell=bash
# `rotate`: replaces all keys with openssl and kubectl, as the baseline of the benchmark. It kills processes without draining them,
# and the leaf certificates keep their keys.

ROTATION=$WORK/rotation

rotate() {
  local host key
  { ! is_kubespray && [ -z "$PRODUCTION" ]; } || die "rotate needs the kubeadm layout without the production workloads"
  rm -rf "$ROTATION"
  mkdir "$ROTATION"
  for key in $KEYS; do generate_key "$key"; done

  for host in $NODES; do
    write_trust "$host" old new
    restart_node "$host"
  done
  wait_for "cluster-info has both CAs" 30 update_cluster_info
  restart_api_clients

  for host in $NODES; do
    sign_leaves "$host"
    write_trust "$host" new old
    restart_node "$host"
  done
  wait_for "the controllers have leaders" 90 leaders_renew_leases
  # The token controller signs a missing token again.
  kube -n clients patch secret legacy -p '{"data":{"token":null}}' >/dev/null
  restart_api_clients

  for host in $NODES; do
    write_trust "$host" new
    restart_node "$host"
    rm -f "$(stored "$host" signer.crt)"
  done
  wait_for "cluster-info has the new CA" 30 update_cluster_info
  restart_api_clients
  kube -n kube-system delete configmap extension-apiserver-authentication >/dev/null
  wait_for "the API has the new CAs" 120 api_holds_stored_cas
}

# generate_key KEY: writes the new private key to KEY.key, and the certificates or public keys to KEY.old and KEY.new.
generate_key() {
  local stem=$ROTATION/$1
  openssl genrsa -traditional -out "$stem.key" 2048
  if [ "$1" = sa ]; then
    cp "$PKI/sa.pub" "$stem.old"
    openssl pkey -pubout -in "$stem.key" -out "$stem.new"
  else
    cp "$PKI/$(key_path "$1").crt" "$stem.old"
    openssl req -x509 -key "$stem.key" -days 3650 -subj "/CN=$1-$EPOCHSECONDS" \
      -addext keyUsage=critical,digitalSignature,keyCertSign -out "$stem.new"
  fi
}

# replace_file FILE: atomically replaces the file with the standard input, if that differs.
replace_file() {
  cat >"$ROTATION/next"
  ! cmp -s "$ROTATION/next" "$1" || return 0
  chmod --reference "$1" "$ROTATION/next"
  mv "$ROTATION/next" "$1"
}

# embed_pem KUBECONFIG FIELD FILE
embed_pem() { sed "s|$2-data: .*|$2-data: $(base64 -w0 "$3")|" "$1" | replace_file "$1"; }

# write_trust HOST old|new...: the first one signs.
write_trust() {
  local key age file signer=ca manifest=$WORK/$1/$KUBE/manifests/kube-controller-manager.yaml
  for key in $KEYS; do
    for age in "${@:2}"; do cat "$ROTATION/$key.$age"; done >"$ROTATION/$key.bundle"
    for file in "$(stored "$1" "$(key_path "$key")")".{crt,pub}; do
      [ ! -f "$file" ] || replace_file "$file" <"$ROTATION/$key.bundle"
    done
  done
  for file in $(list_kubeconfigs "$1"); do embed_pem "$file" certificate-authority "$ROTATION/ca.bundle"; done
  is_control_plane "$1" || return 0
  # The controller-manager rejects a bundle as its signing certificate.
  [ $# = 2 ] || signer=signer
  cp "$ROTATION/ca.$2" "$(stored "$1" signer.crt)"
  sed -E "s#(cluster-signing-cert-file=.*/).*#\1$signer.crt#" "$manifest" | replace_file "$manifest"
}

# sign_again KEY: signs the certificate on the standard input with the new CA, and writes it to the file `leaf`.
sign_again() {
  local ca=$ROTATION/$1 previous=$ROTATION/previous
  openssl x509 -out "$previous"
  openssl x509 -in "$previous" -noout -pubkey >"$previous.pub"
  openssl x509 -in "$previous" -key "$ca.key" | openssl x509 -x509toreq -copy_extensions copy -key "$ca.key" |
    openssl x509 -req -copy_extensions copy -force_pubkey "$previous.pub" -CA "$ca.new" -CAkey "$ca.key" -days 365 \
      -set_serial "0x$(openssl rand -hex 8)" -extfile <(echo authorityKeyIdentifier=keyid) -out "$ROTATION/leaf"
}

sign_leaves() {
  local key leaf file
  if is_control_plane "$1"; then
    for key in $KEYS; do replace_file "$(stored "$1" "$(key_path "$key").key")" <"$ROTATION/$key.key"; done
    for leaf in $LEAVES; do
      file=$(stored "$1" "${leaf%:*}.crt") key=${leaf#*:}
      sign_again "${key/\//-}" <"$file"
      replace_file "$file" <"$ROTATION/leaf"
    done
  fi
  for file in $(list_kubeconfigs "$1"); do
    client_certificate "$1" "$file" | sign_again ca
    if grep -q client-certificate-data "$file"; then
      embed_pem "$file" client-certificate "$ROTATION/leaf"
    else
      openssl pkey -in "$(kubelet_pem "$1")" | cat "$ROTATION/leaf" - | replace_file "$(kubelet_pem "$1")"
    fi
  done
}

restart_node() {
  restart_containers "$1" etcd kube-apiserver kube-controller-manager kube-scheduler
  is_control_plane "$1" || return 0
  sleep 5
  wait_for "$1 has restarted" 180 node_has_restarted "$1"
}

node_has_restarted() { etcd_is_healthy && api_is_ready "$1" && components_are_newer_than_files "$1"; }

bundle_is_published() { kube -n "$1" get configmap kube-root-ca.crt -o jsonpath='{.data.ca\.crt}' | cmp - "$PKI/ca.crt"; }

restart_api_clients() {
  wait_for "the API has the bundle" 90 each "clients kube-system" bundle_is_published
  delete_client_pods
  sleep 5
  wait_for "the clients are back" 180 cluster_is_healthy
}
