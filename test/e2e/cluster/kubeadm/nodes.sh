# shellcheck shell=bash
# The machines of a cluster before Kubernetes is installed: programs, images, units and the load balancer.

host_number() {
  case $1 in
    lb) echo "${GATEWAY##*[.:]}" ;;
    jump) echo 200 ;;
    m*) echo $((20 + ${1#m})) ;;
    w*) echo $((100 + ${1#w})) ;;
  esac
}

start_network_services() {
  haproxy -db -f "$WORK/haproxy.cfg" >"$WORK/haproxy.log" 2>&1 &
  [ "$ENDPOINT" != dns ] || "$WORK/coredns" -conf "$WORK/Corefile" >"$WORK/coredns.log" 2>&1 &
}

write_haproxy_config() {
  local host
  cat <<TEXT
global
  maxconn 1000
  stats socket abns@haproxy level admin
defaults
  mode tcp
  retries 1
  option redispatch
  timeout connect 5s
  timeout check 10s
  timeout client 1h
  timeout server 1h
listen api
  bind $(by_family '' :6443 :::6443)
  balance roundrobin
TEXT
  rejects_anonymous || echo '  option httpchk GET /readyz'
  for host in $CONTROL; do echo "  server $host $(url_host "$host"):6443 check check-ssl verify none"; done
}

# The kubelet's unit matches that of the kubeadm packages.
write_node_units() {
  printf '%s\n' '[Service]' Type=notify ExecStart=/usr/local/bin/containerd Delegate=yes KillMode=process Restart=always >units/containerd.service
  printf '%s\n' '[Unit]' After=containerd.service StartLimitIntervalSec=0 \
    '[Service]' ExecStart=/usr/local/bin/kubelet Restart=always RestartSec=10 >units/kubelet.service
  [ "$LAYOUT" = kubeadm ] || return 0
  mkdir units/kubelet.service.d
  cat >units/kubelet.service.d/10-kubeadm.conf <<'TEXT'
[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/local/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
TEXT
}

create_node() {
  local family flags ranges='' routes=''
  create_root "$1" containerd.service kubelet.service
  restrict_ssh "$1"
  customize_host "$1"
  mkdir -p "$1"/{etc/containerd,etc/cni/net.d,"$KUBE/manifests"}
  # containerd 2 converts this format when it starts.
  cat >"$1/etc/containerd/config.toml" <<TEXT
version = 2
root = "$(data_directory containerd)"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$REGISTRY/tool:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d"}
TEXT
  for family in $(families); do
    ranges+=", [{\"subnet\": \"$(pod_subnet "$1" "$family")\"}]"
    routes+=", {\"dst\": \"$(by_family "$family" 0.0.0.0/0 ::/0)\"}"
  done
  cat >"$1/etc/cni/net.d/10-pods.conflist" <<TEXT
{
  "cniVersion": "0.4.0",
  "name": "pods",
  "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "ranges": [${ranges#, }], "routes": [${routes#, }]}}]
}
TEXT
  flags=$(site_kubelet_flags "$1" | xargs)
  [[ $LAYOUT != kubeadm || -z $flags ]] || install -Dm 644 /dev/stdin "$1/etc/default/kubelet" <<<"KUBELET_EXTRA_ARGS=$flags"
  ! is_kubespray || create_kubespray_node "$1"
  ! is_systemd || create_systemd_node "$1"
}

# Kubernetes 1.22 and later get etcd 3.5 and containerd 1.7 from Debian 13; conda-forge has neither.
# Earlier versions get etcd 3.4 and containerd 1.6 from Debian 12. HA_CONTAINERD=2 selects containerd 2 from Debian unstable.
install_programs() {
  local suite=trixie debian runtime tool name
  [ "$MINOR" -ge 22 ] || suite=bookworm
  debian=$(cached "$suite" unpack_debian "$suite" etcd-server etcd-client containerd)/usr/bin
  runtime=$debian
  [ "${HA_CONTAINERD:-1}" = 1 ] || runtime=$(cached sid unpack_debian sid containerd)/usr/bin
  tool=$(tool_path)
  cp "$runtime"/{containerd,containerd-shim-runc-v2,ctr} "$debian"/{etcd,etcdctl} "$tool" "$BIN/kubelet" "$KUBECTL" local/bin/
  ETCD_TAG=$("$debian/etcd" --version | awk 'NR == 1 {print $3}')-0

  mkdir -p local/images/{all,control-plane}
  build_image local/images/all/tool.tar "$REGISTRY/tool:1" "/ha-tool=$tool"
  if is_systemd; then
    cp "$BIN"/kube-{apiserver,controller-manager,scheduler,proxy} local/bin/
    return
  fi
  cp "$BIN/kubeadm" local/bin/
  build_image local/images/all/proxy.tar "$REGISTRY/kube-proxy:$VERSION" "$BIN/kube-proxy" \
    /usr/sbin/{ip{,6}tables{,-save,-restore},conntrack} /usr/lib/x86_64-linux-gnu/xtables/*.so
  [ -z "$PRODUCTION" ] || build_coredns_image local/images/all/coredns.tar
  IMAGE_ENVIRONMENT=$(server_environment) build_image local/images/control-plane/etcd.tar "$REGISTRY/etcd:$ETCD_TAG" "$debian"/{etcd,etcdctl}
  for name in kube-apiserver kube-controller-manager kube-scheduler; do
    IMAGE_ENVIRONMENT=$(server_environment) build_image "local/images/control-plane/$name.tar" "$REGISTRY/$name:$VERSION" "$BIN/$name"
  done
}

# Imports the archives in local/images that are meant for the host.
import_images() {
  local directory=all
  ! is_control_plane "$1" || directory='*'
  on "$1" "for archive in /usr/local/images/$directory/*.tar; do ctr -n k8s.io images import \$archive || exit; done" >/dev/null
}

# add_image NAME:TAG FILE...: see build_image.
add_image() {
  [ $# -ge 2 ] || usage
  mkdir -p "$WORK/local/images/all"
  build_image "$WORK/local/images/all/extra.tar" "$@"
  in_parallel "$NODES" import_images
  rm -r "$WORK/local/images"
}

# restart_containers HOST NAME...: kills the containers, and restarts the kubelet to reset its back-off.
restart_containers() {
  if [ "$MINOR" -gt 20 ]; then
    kill_containers "$@"
    on "$1" systemctl restart kubelet
  else
    # A new 1.20 kubelet that cannot reach the API server needs over a minute to start a static pod, so let it connect first.
    on "$1" systemctl restart kubelet
    sleep 8
    kill_containers "$@"
  fi
}

kill_containers() {
  on "$1" bash -s "${@:2}" <<'SCRIPT'
for name; do
  for id in $(ctr -n k8s.io containers ls -q "labels.\"io.kubernetes.container.name\"==$name"); do
    ctr -n k8s.io tasks kill -s KILL "$id" 2>/dev/null || true
  done
done
SCRIPT
}

reboot() {
  each "$*" cut_power
  touch "$WORK/base/rebooted"
  sleep 3
  wait_for "these hosts have booted again: $*" 90 each "$*" on ctr version
}
