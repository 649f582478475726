# shellcheck shell=bash
# Kubespray's layout: etcd is a systemd service on the control-plane nodes, with certificates that openssl issued,
# and the kubelet has its own unit and configuration. The paths and names are those of Kubespray's roles `etcd` and `kubernetes/node`.

ETCD_SSL=etc/ssl/etcd/ssl
ETCD_UID=998
KUBE_UID=999

create_kubespray_node() {
  mkdir -p "$1/$KUBE/ssl"
  echo "kube:*:$KUBE_UID:$KUBE_UID::/:/bin/false" >>"$1/etc/passwd"
  chown "$KUBE_UID" "$1/$KUBE"{,/manifests}
  ln -s "/$KUBE/ssl" "$1/$KUBE/pki"
  cat >"$1/etc/systemd/system/kubelet.service" <<TEXT
[Unit]
After=containerd.service
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/$KUBE/kubelet.env
ExecStart=/usr/local/bin/kubelet \\
		\$KUBE_LOG_LEVEL \\
		\$KUBELET_ADDRESS \\
		\$KUBELET_HOSTNAME \\
		\$KUBELET_ARGS \\
		\$KUBELET_VOLUME_PLUGIN
Restart=always
RestartSec=10s
TEXT
  cat >"$1/$KUBE/kubelet.env" <<TEXT
KUBE_LOG_LEVEL="--v=2"
KUBELET_ADDRESS="--node-ip=$(node_addresses "$1")"
KUBELET_HOSTNAME="--hostname-override=$1"
KUBELET_ARGS="--bootstrap-kubeconfig=/$KUBE/bootstrap-kubelet.conf \\
--config=/$KUBE/kubelet-config.yaml \\
--kubeconfig=/$KUBE/kubelet.conf \\
$({ runtime_flags && site_kubelet_flags "$1" | grep -v node-ip; } | xargs) "
TEXT
  cat >"$1/$KUBE/kubelet-config.yaml" <<YAML
$(kubelet_config)
$(runtime_setting)
staticPodPath: /$KUBE/manifests
authentication: {x509: {clientCAFile: /$KUBE/ssl/ca.crt}}
clusterDomain: cluster.local
clusterDNS: ["$NAME_SERVER"]
rotateCertificates: true
YAML
  ! is_control_plane "$1" || write_etcd_service "$1"
}

etcd_member() { echo "etcd${1#m}"; }

write_etcd_service() {
  local host members='' address
  address=$(url_host "$1")
  for host in $CONTROL; do members+=,$(etcd_member "$host")=https://$(url_host "$host"):2380; done
  echo "etcd:*:$ETCD_UID:$ETCD_UID::/:/bin/false" >>"$1/etc/passwd"
  printf '%s\n' '[Service]' Type=notify User=root EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd NotifyAccess=all \
    Restart=always RestartSec=10s >"$1/etc/systemd/system/etcd.service"
  cat >"$1/etc/etcd.env" <<TEXT
ETCD_NAME=$(etcd_member "$1")
ETCD_DATA_DIR=$(data_directory etcd)
ETCD_ADVERTISE_CLIENT_URLS=https://$address:2379
ETCD_LISTEN_CLIENT_URLS=https://$address:2379,https://127.0.0.1:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://$address:2380
ETCD_LISTEN_PEER_URLS=https://$address:2380
ETCD_INITIAL_CLUSTER=${members#,}
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
ETCD_ELECTION_TIMEOUT=5000
ETCD_HEARTBEAT_INTERVAL=250
ETCD_TRUSTED_CA_FILE=/$ETCD_SSL/ca.pem
ETCD_CERT_FILE=/$ETCD_SSL/member-$1.pem
ETCD_KEY_FILE=/$ETCD_SSL/member-$1-key.pem
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_TRUSTED_CA_FILE=/$ETCD_SSL/ca.pem
ETCD_PEER_CERT_FILE=/$ETCD_SSL/member-$1.pem
ETCD_PEER_KEY_FILE=/$ETCD_SSL/member-$1-key.pem
ETCD_PEER_CLIENT_CERT_AUTH=True
ETCDCTL_ENDPOINTS=https://127.0.0.1:2379
ETCDCTL_CACERT=/$ETCD_SSL/ca.pem
ETCDCTL_KEY=/$ETCD_SSL/admin-$1-key.pem
ETCDCTL_CERT=/$ETCD_SSL/admin-$1.pem
TEXT
}

# Issues the certificates of all hosts on m1. Each has the names of all members and both usages.
create_etcd_certificates() {
  local host kind key names=DNS:localhost,DNS:etcd.kube-system.svc.cluster.local,IP:127.0.0.1,IP:::1 ssl=$WORK/m1/$ETCD_SSL
  local new_key=(-newkey rsa:2048)
  ! has_ecdsa_keys || new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256)
  for host in $CONTROL; do names+=,DNS:$host,IP:$(host_address "$host"); done
  mkdir -p "$ssl"
  openssl req -x509 "${new_key[@]}" -nodes -days 36500 -subj /CN=etcd-ca -keyout "$ssl/ca-key.pem" -out "$ssl/ca.pem" 2>/dev/null
  for host in $CONTROL; do
    for kind in member admin node; do
      openssl req "${new_key[@]}" -nodes -subj "/CN=etcd-$kind-$host" -keyout "$ssl/$kind-$host-key.pem" 2>/dev/null |
        openssl x509 -req -days 36500 -CA "$ssl/ca.pem" -CAkey "$ssl/ca-key.pem" -out "$ssl/$kind-$host.pem" 2>/dev/null \
          -extfile <(printf '%s\n' extendedKeyUsage=clientAuth,serverAuth basicConstraints=CA:FALSE subjectKeyIdentifier=hash \
            authorityKeyIdentifier=keyid,issuer "subjectAltName=$names")
    done
  done
  # `kubeadm join` of 1.20 rejects an ECDSA key in PKCS #8.
  ! has_ecdsa_keys || for key in "$ssl"/*-key.pem; do openssl ec -in "$key" -out "$key" 2>/dev/null; done
}

# Every etcd host gets the files of all hosts.
start_external_etcd() {
  local host
  redate cas 37000 $((EPOCHSECONDS + 36500 * DAY)) "$(stored m1 etcd/ca.crt)"
  chown -R "$ETCD_UID" "$WORK/m1/etc/ssl/etcd"
  chmod -R 700 "$WORK/m1/etc/ssl/etcd"
  for host in ${CONTROL#m1}; do cp -a "$WORK/m1/etc/ssl/etcd" "$WORK/$host/etc/ssl/"; done
  for host in $CONTROL; do ln -s ../etcd.service "$WORK/$host/etc/systemd/system/multi-user.target.wants/"; done
  in_parallel "$CONTROL" on systemctl start etcd
}

kubespray_cluster_settings() {
  cat <<YAML
clusterName: cluster.local
certificatesDir: /$KUBE/ssl
etcd:
  external:
    endpoints: ["$(etcd_endpoints | sed 's/,/", "/g')"]
    caFile: /$ETCD_SSL/ca.pem
    certFile: /$(pki_path m1 apiserver-etcd-client.crt)
    keyFile: /$(pki_path m1 apiserver-etcd-client.key)
YAML
}

# ---- Checks

prove_kubespray() {
  # Kubespray's next run overwrites a file that differs from the first host's.
  check "every etcd host has the same files as the first one" each "$CONTROL" etcd_files_match
  check "the etcd files have kept their owner" each "$CONTROL" etcd_files_keep_owner
  check "/$KUBE/pki is still a link" each "$NODES" pki_is_link
}

etcd_files_match() { diff -rq "$WORK/m1/$ETCD_SSL" "$WORK/$1/$ETCD_SSL"; }

etcd_files_keep_owner() { ! find "$WORK/$1/$ETCD_SSL" ! -uid "$ETCD_UID" | grep .; }

pki_is_link() { [ "$(readlink "$WORK/$1/$KUBE/pki")" = "/$KUBE/ssl" ] || fail "not on $1"; }
