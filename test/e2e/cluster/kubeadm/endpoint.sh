# shellcheck shell=bash
# `endpoint KIND`: changes how clients reach the API of a running cluster. The writers of `load` always use GATEWAY.

ENDPOINT_NAME=api.corp.example

# Prints the host of the server in the kubeconfigs of a new cluster.
endpoint_host() {
  case $ENDPOINT in
    dns) echo "$ENDPOINT_NAME" ;;
    none) url_host m1 ;;
    *) url_host lb ;;
  esac
}

# A name server next to haproxy resolves the name. No hosts file has it.
write_dns_config() {
  cp "$HA_COREDNS" coredns
  echo "nameserver $GATEWAY" >resolv.conf
  cat >Corefile <<TEXT
$ENDPOINT_NAME {
  hosts /dev/null {
    $GATEWAY $ENDPOINT_NAME
  }
}
. {
  template ANY ANY {
    rcode NXDOMAIN
  }
}
TEXT
}

endpoint() {
  local current=haproxy
  [[ ${1:-} =~ ^(haproxy|kube-vip|keepalived|nginx)$ ]] || usage
  [[ ! $ENDPOINT =~ ^(dns|none)$ ]] || die "endpoint does not support HA_ENDPOINT=$ENDPOINT"
  [ ! -f "$WORK/endpoint" ] || current=$(cat "$WORK/endpoint")
  [ "$current" != "$1" ] || return 0
  "remove_${current/-/_}"
  echo "$1" >"$WORK/endpoint"
  "add_${1/-/_}"
  wait_for "$1 leads to the API" 90 endpoint_responds
  # Their connections to the previous holder of the address would hang.
  in_parallel "$NODES" on "ss -tnK dst '$(url_host lb):6443' >/dev/null; ip neigh flush $GATEWAY"
  wait_for "the cluster is healthy" 120 cluster_is_healthy
  mark
}

endpoint_responds() { net ip neigh flush "$GATEWAY" && LIMIT=3 kube_at lb get --raw /readyz; }

set_bridge_address() { net sh -c "ip -$(by_family '' 4 6) address flush dev br0 scope global && ip address add $(with_prefix "$1") dev br0"; }
add_haproxy() { set_bridge_address "$GATEWAY"; }
remove_haproxy() { set_bridge_address "$ROUTER"; }

# start_unit HOST NAME SETTING...
start_unit() {
  printf '%s\n' '[Service]' "${@:3}" '[Install]' WantedBy=multi-user.target >"$WORK/$1/etc/systemd/system/$2.service"
  on "$1" "systemctl daemon-reload && systemctl -q enable --now $2"
}

# ---- kube-vip: tool/vip.go, with the manifest of `kube-vip manifest pod --controlplane --arp --leaderElection`

add_kube_vip() {
  add_image "$REGISTRY/kube-vip:v1.0.0" "$(tool_path)" "$(readlink -f "$(command -v ip)")"
  each "$CONTROL" write_kube_vip_manifest
}

write_kube_vip_manifest() {
  cat >"$WORK/$1/root/kube-vip.yaml" <<YAML
apiVersion: v1
kind: Pod
metadata: {name: kube-vip, namespace: kube-system}
spec:
  hostNetwork: true
  hostAliases: [{ip: 127.0.0.1, hostnames: [kubernetes]}]
  containers:
  - name: kube-vip
    image: $REGISTRY/kube-vip:v1.0.0
    command: [ha-tool, vip]
    env:
    - {name: address, value: "$GATEWAY"}
    - {name: cp_enable, value: "true"}
    - {name: vip_arp, value: "true"}
    - {name: vip_leaderelection, value: "true"}
    - {name: vip_leasename, value: plndr-cp-lock}
    securityContext: {capabilities: {add: [NET_ADMIN, NET_RAW]}}
    volumeMounts: [{name: kubeconfig, mountPath: /$KUBE/admin.conf}]
  volumes: [{name: kubeconfig, hostPath: {path: /$KUBE/admin.conf}}]
YAML
  mv "$WORK/$1/root/kube-vip.yaml" "$WORK/$1/$KUBE/manifests/"
}

remove_kube_vip() {
  in_parallel "$CONTROL" on "rm /$KUBE/manifests/kube-vip.yaml"
  wait_for "kube-vip has stopped" 90 each "$CONTROL" on "! pkill -f '^ha-tool vip'"
}

# ---- keepalived, without a check script. m1 has the highest priority, and takes the address back.

add_keepalived() { in_parallel "$CONTROL" start_keepalived; }

start_keepalived() {
  mkdir -p "$WORK/$1/etc/keepalived"
  cat >"$WORK/$1/etc/keepalived/keepalived.conf" <<TEXT
vrrp_instance api {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority $((110 - ${1#m}))
  virtual_ipaddress {
    $GATEWAY
  }
}
TEXT
  start_unit "$1" keepalived Type=notify 'ExecStart=/usr/sbin/keepalived --dont-fork --log-console'
}

remove_keepalived() { in_parallel "$CONTROL" on systemctl -q disable --now keepalived; }

# ---- nginx on the workers, with Kubespray's settings. The control-plane nodes use their own API servers.

add_nginx() {
  local host
  [[ $NODES = *w1* ]] || die "nginx requires a worker"
  in_parallel "${NODES#"$CONTROL"}" start_nginx
  for host in $CONTROL; do set_server "$host" "$(url_host "$host")"; done
}

start_nginx() {
  local host settings=()
  cat >"$WORK/$1/etc/nginx.conf" <<TEXT
load_module /usr/lib/nginx/modules/ngx_stream_module.so;
daemon off;
user root;
worker_processes 2;
events {}
stream {
  upstream kube_apiserver {
    least_conn;
$(for host in $CONTROL; do echo "    server $(url_host "$host"):6443;"; done)
  }
  server {
    listen 6443;
$(has_primary_ipv4 || echo '    listen [::]:6443;')
    proxy_pass kube_apiserver;
    proxy_timeout 10m;
    proxy_connect_timeout 1s;
  }
}
TEXT
  # Clients outside the nodes use the proxy of w1.
  [ "$1" != w1 ] || settings=("ExecStartPre=/bin/ip address add $GATEWAY dev eth0 preferred_lft 0"
    "ExecStopPost=/bin/ip address del $GATEWAY/$(by_family '' 32 128) dev eth0")
  start_unit "$1" nginx 'ExecStart=/usr/sbin/nginx -e stderr -c /etc/nginx.conf' "${settings[@]}"
  # kubeadm's certificate has this name, but not localhost.
  echo 127.0.0.1 kubernetes >>"$WORK/$1/etc/hosts"
  set_server "$1" kubernetes
}

remove_nginx() {
  in_parallel "${NODES#"$CONTROL"}" on systemctl -q disable --now nginx
  in_parallel "$NODES" set_server "$(url_host lb)"
}

# set_server HOST ADDRESS: changes the kubeconfigs of the kubelet and the administrator.
set_server() {
  local file
  for file in "$WORK/$1"/{"$KUBE"/{admin,kubelet}.conf,root/.kube/config}; do
    [ ! -f "$file" ] || sed -i "s|server: .*|server: https://$2:6443|" "$file"
  done
  on "$1" systemctl restart kubelet
}
