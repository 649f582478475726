# shellcheck shell=sh disable=SC2046
# Backs up etcd's data in the generated script, before the first write.
# INPUTS: etcd, etcdctl of the host or of etcd's container. OUTPUTS: a snapshot, or a copy of a stopped member's files.

# --- etcd's data before the first write

# Issues a one-day client certificate, because the stored one may have expired. Without -sha256, OpenSSL before 1.1 would use
# SHA-1.
snapshot_client() {
  t=$W/snapshot
  printf '%s\n' '[req]' distinguished_name=dn prompt=no '[dn]' "CN=$etcd_name" '[ext]' extendedKeyUsage=clientAuth >"$t.cnf"
  openssl req -new -newkey rsa:2048 -nodes -keyout "$t.key" -sha256 -config "$t.cnf" -out "$t.csr" 2>/dev/null &&
    openssl x509 -req -in "$t.csr" -CA "$ROOT$etcd_ca" -CAkey "$ROOT$etcd_key" -set_serial "0x1$(openssl rand -hex 7)" -days 1 -sha256 \
      -extfile "$t.cnf" -extensions ext -out "$t.crt" 2>/dev/null
}

# Checks that the server is etcd, even if its certificate has expired. It must use the key on disk or, until it reloads its files,
# a certificate signed by its CA.
is_etcd() {
  limited 10 openssl s_client -connect "$etcd_host:$etcd_port" </dev/null 2>/dev/null | openssl x509 >"$W/snapshot.peer" 2>/dev/null
  spki=$(openssl x509 -in "$W/snapshot.peer" -noout -pubkey 2>/dev/null | openssl pkey -pubin -outform DER 2>/dev/null | sha256sum)
  case " $etcd_spki " in *" ${spki%% *} "*) return 0 ;; esac
  openssl verify -no_check_time -purpose sslserver -CAfile "$ROOT$etcd_ca" "$W/snapshot.peer" >/dev/null 2>&1
}

etcdctl_words() {
  printf '%s ' --endpoints "https://$etcd_host:$etcd_port" --insecure-skip-tls-verify
}

copy_cold() {
  rm -rf "$W/etcd-data.new" && cp -a "$ROOT$etcd_data" "$W/etcd-data.new" || return 1
  [ -z "$etcd_wal" ] || cp -a "$ROOT$etcd_wal/." "$W/etcd-data.new/member/wal" || return 1
  rm -rf "$W/etcd-data" && mv "$W/etcd-data.new" "$W/etcd-data"
}

# Removes temporary files, including those that a killed run may have left in the directories mounted into etcd's container.
sweep_live() {
  rm -f "$W"/snapshot.* "$W"/api.*
  etcd_of 1 || return 0
  rm -f "$ROOT${etcd_ca%/*}"/.perennial-snapshot.*
  [ -z "$etcd_data" ] || rm -f "$ROOT$etcd_data/.perennial-snapshot.db"
}

# Takes a new snapshot each time, because a run that stopped before its first write may be resumed days later.
snapshot() {
  [ "$snapshot" = 1 ] || { tell "$t_no_snapshot"; return 0; }
  etcd_of "$1"
  choose_runtime etcd 2>/dev/null || runtime=''
  id=''
  [ -z "$runtime" ] || id=$(containers etcd | sed -n 1p)
  if [ -z "$id" ] && [ -n "$runtime" ] && [ -z "$(served "$etcd_host" "$etcd_port" '')" ]; then
    # The member is stopped, so its files are consistent.
    [ -n "$etcd_data" ] && copy_cold && { tell "$t_cold_copy" "$W/etcd-data"; return 0; }
  fi
  is_etcd && snapshot_client && save_snapshot && [ -s "$W/etcd-snapshot.db" ] || { stop "$t_snapshot_failed"; return 1; }
  rm -f "$W"/snapshot.*
  tell "$t_snapshot" "$W/etcd-snapshot.db"
}

# in_etcd COMMAND...: runs the command in the container $id.
in_etcd() {
  [ "$runtime" = ctr ] || { client 300 exec "$id" "$@" >/dev/null 2>&1; return; }
  client 300 tasks exec --exec-id "perennial-$$-$#" "$id" "$@" >/dev/null 2>&1
}

save_snapshot() {
  if command -v etcdctl >/dev/null 2>&1; then
    ETCDCTL_API=3 limited 300 etcdctl $(etcdctl_words) --cert "$W/snapshot.crt" --key "$W/snapshot.key" snapshot save "$W/etcd-snapshot.db" >/dev/null 2>&1
    return
  fi
  # Run etcdctl in the container, and exchange files through its mounted certificate and data directories.
  [ -n "$etcd_data" ] && [ -n "$id" ] || return 1
  pki=${etcd_ca%/*}
  for part in crt key; do cat "$W/snapshot.$part" >"$ROOT$pki/.perennial-snapshot.$part" || return 1; done
  set -- etcdctl $(etcdctl_words) --cert "$pki/.perennial-snapshot.crt" --key "$pki/.perennial-snapshot.key" \
    snapshot save "$etcd_data/.perennial-snapshot.db"
  # Before 3.4, etcdctl defaults to API version 2. Those images have a shell to set the variable; later ones do not need it.
  in_etcd "$@" || in_etcd sh -c 'ETCDCTL_API=3 exec "$@"' sh "$@"
  code=$?
  rm -f "$ROOT$pki/.perennial-snapshot.crt" "$ROOT$pki/.perennial-snapshot.key"
  [ "$code" = 0 ] && mv "$ROOT$etcd_data/.perennial-snapshot.db" "$W/etcd-snapshot.db"
}
