# shellcheck shell=bash
# The units and configuration files of kubeasz's layout, with the flags of its roles `etcd`, `kube-master`, `kube-node` and `kube-lb`.

SSL=/$KUBE/ssl
KUBE_BIN=/opt/kube/bin

has_kube_lb() { is_systemd && [ "$ENDPOINT" = nginx ]; }

create_systemd_node() {
  rmdir "$1/$KUBE/manifests"
  mkdir -p "$1"/{opt/kube,var/lib/{kubelet,kube-proxy}}
  ln -s /usr/local/bin "$1$KUBE_BIN"
  ! has_kube_lb || write_kube_lb_unit "$1"
  write_kubelet_unit "$1"
  write_proxy_unit "$1"
  write_calicoctl_config "$1"
  is_control_plane "$1" || return 0
  write_etcd_unit "$1"
  write_api_server_unit "$1"
  write_controller_units "$1"
}

# write_unit HOST NAME SETTINGS PROGRAM ARG...: writes and enables a unit. SETTINGS are separated by spaces.
write_unit() {
  local units=$1/etc/systemd/system
  {
    printf '[Service]\nExecStart=%s' "$4"
    printf ' \\\n  %s' "${@:5}"
    printf '\n%s' Restart=always "${3// /$'\n'}" '[Install]' $'WantedBy=multi-user.target\n'
  } >"$units/$2.service"
  ln -sf "../$2.service" "$units/multi-user.target.wants/"
}

write_etcd_unit() {
  local host members='' address data
  address=$(url_host "$1") data=$(data_directory etcd)
  for host in $CONTROL; do members+=,etcd-$(host_address "$host")=https://$(url_host "$host"):2380; done
  mkdir -m 700 "$1$data"
  write_unit "$1" etcd "Type=notify RestartSec=15 WorkingDirectory=$data" $KUBE_BIN/etcd \
    "--name=etcd-$(host_address "$1")" "--data-dir=$data" --wal-dir= \
    --{,peer-}{cert-file="$SSL/etcd.pem",key-file="$SSL/etcd-key.pem",trusted-ca-file="$SSL/ca.pem"} \
    --{initial-advertise,listen}-peer-urls="https://$address:2380" \
    "--listen-client-urls=https://$address:2379,http://127.0.0.1:2379" "--advertise-client-urls=https://$address:2379" \
    "--initial-cluster=${members#,}" --initial-cluster-token=etcd-cluster-0 --initial-cluster-state=new \
    --snapshot-count=50000 --auto-compaction-{retention=1,mode=periodic} --max-request-bytes=10485760 --quota-backend-bytes=8589934592
}

write_api_server_unit() {
  local flags=("--bind-address=$(host_address "$1")")
  # The API server must also listen on the virtual IP.
  [ "$ENDPOINT" != keepalived ] || flags=("--advertise-address=$(host_address "$1")")
  [ "$API_KIND" != encrypted ] || flags+=("--encryption-provider-config=$(encryption_config_path)")
  # By default, the API server connects to a node's name, which does not resolve at this site.
  [ "$HOST_KIND" != names ] || flags+=(--kubelet-preferred-address-types=InternalIP)
  write_unit "$1" kube-apiserver 'Type=notify RestartSec=5' $KUBE_BIN/kube-apiserver \
    "${flags[@]}" --secure-port=6443 "--etcd-servers=$(etcd_endpoints)" "--service-cluster-ip-range=$SERVICE_RANGE" \
    --allow-privileged=true --anonymous-auth=false --api-audiences=api,istio-ca --authorization-mode=Node,RBAC \
    --{client-ca-file,etcd-cafile,kubelet-certificate-authority,requestheader-client-ca-file,service-account-key-file}="$SSL/ca.pem" \
    --{tls-cert-file,etcd-certfile,kubelet-client-certificate}="$SSL/kubernetes.pem" \
    --{tls-private-key-file,etcd-keyfile,kubelet-client-key}="$SSL/kubernetes-key.pem" \
    --service-account-{issuer=https://kubernetes.default.svc,signing-key-file="$SSL/ca-key.pem"} \
    --proxy-client-{cert-file="$SSL/aggregator-proxy.pem",key-file="$SSL/aggregator-proxy-key.pem"} \
    '--requestheader-allowed-names="aggregator,system:aggregator:kube-apiserver"' \
    --requestheader-{extra-headers-prefix=X-Remote-Extra-,group-headers=X-Remote-Group,username-headers=X-Remote-User} \
    --enable-aggregator-routing=true --endpoint-reconciler-type=lease
}

write_controller_units() {
  write_unit "$1" kube-controller-manager RestartSec=5 $KUBE_BIN/kube-controller-manager --bind-address=0.0.0.0 --leader-elect=true \
    --{,authentication-,authorization-}kubeconfig="/$KUBE/kube-controller-manager.kubeconfig" \
    --{cluster-signing-cert,root-ca}-file="$SSL/ca.pem" --{cluster-signing,service-account-private}-key-file="$SSL/ca-key.pem" \
    --allocate-node-cidrs=true "--cluster-cidr=$POD_RANGE" "--service-cluster-ip-range=$SERVICE_RANGE" --use-service-account-credentials=true
  write_unit "$1" kube-scheduler RestartSec=5 $KUBE_BIN/kube-scheduler --bind-address=0.0.0.0 --leader-elect=true \
    --{,authentication-,authorization-}kubeconfig="/$KUBE/kube-scheduler.kubeconfig"
}

# The kubelet has no static pods, no bootstrap kubeconfig and no certificate rotation.
write_kubelet_unit() {
  local flags
  mapfile -t flags < <(runtime_flags && site_kubelet_flags "$1" | grep -v root-dir)
  write_unit "$1" kubelet 'RestartSec=5 WorkingDirectory=/var/lib/kubelet' $KUBE_BIN/kubelet --config=/var/lib/kubelet/config.yaml \
    "--hostname-override=$1" "--kubeconfig=/$KUBE/kubelet.kubeconfig" "--root-dir=$(data_directory kubelet)" "${flags[@]}"
  cat >"$1/var/lib/kubelet/config.yaml" <<YAML
$(kubelet_config)
$(runtime_setting)
address: 0.0.0.0
healthzBindAddress: 0.0.0.0
authentication: {x509: {clientCAFile: $SSL/ca.pem}}
tlsCertFile: $SSL/kubelet.pem
tlsPrivateKeyFile: $SSL/kubelet-key.pem
clusterDomain: cluster.local
clusterDNS: ["$NAME_SERVER"]
nodeStatusReportFrequency: 1m0s
YAML
}

write_proxy_unit() {
  local config=/var/lib/kube-proxy/kube-proxy-config.yaml
  write_unit "$1" kube-proxy 'RestartSec=5 WorkingDirectory=/var/lib/kube-proxy' $KUBE_BIN/kube-proxy --config=$config
  cat >"$1$config" <<YAML
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection:
  kubeconfig: "/$KUBE/kube-proxy.kubeconfig"
bindAddress: "$(by_family '' 0.0.0.0 ::)"
clusterCIDR: "$POD_RANGE"
conntrack: {maxPerCore: 0}
healthzBindAddress: 0.0.0.0:10256
hostnameOverride: $1
mode: iptables
YAML
}

# kube-lb is nginx under another name. It has port 6443 of the loopback address, also on control-plane nodes.
write_kube_lb_unit() {
  local host home=/etc/kube-lb
  mkdir -p "$1$home"/{sbin,conf,logs}
  cp /usr/sbin/nginx "$1$home/sbin/kube-lb"
  write_unit "$1" kube-lb 'Type=forking RestartSec=15' $home/sbin/kube-lb "-c $home/conf/kube-lb.conf" "-p $home"
  cat >"$1$home/conf/kube-lb.conf" <<TEXT
load_module /usr/lib/nginx/modules/ngx_stream_module.so;
user root;
error_log $home/logs/error.log warn;
events {}
stream {
  upstream backend {
$(for host in $CONTROL; do echo "    server $(url_host "$host"):6443 max_fails=2 fail_timeout=3s;"; done)
  }
  server {
    listen 127.0.0.1:6443;
    proxy_connect_timeout 1s;
    proxy_pass backend;
  }
}
TEXT
}

# Kills the processes first, because an API server with open watches needs a minute to stop.
restart_units() {
  local units="kubelet kube-proxy"
  ! is_control_plane "$1" || units+=" etcd kube-apiserver kube-controller-manager kube-scheduler"
  on "$1" "systemctl kill --kill-who=main -s KILL $units; systemctl restart --no-block $units"
}
