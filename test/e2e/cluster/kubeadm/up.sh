# shellcheck shell=bash
# `up`: creates the cluster. All layouts but systemd use `kubeadm init` and `kubeadm join`.

CRI_SOCKET=unix:///run/containerd/containerd.sock

up() {
  local saved=
  find_kubernetes
  [[ ${MASTERS:-3} =~ ^[1-9]$ && ${WORKERS:-1} =~ ^[0-9]$ ]] || die "MASTERS must be 1 to 9, and WORKERS 0 to 9"
  CONTROL=$(seq -f m%g "${MASTERS:-3}" | xargs)
  NODES=$({ echo "$CONTROL" && seq -f w%g "${WORKERS:-1}"; } | xargs)
  SHARE=${HA_SHARE:+$(readlink -f "$HA_SHARE")}
  PRODUCTION=${HA_PRODUCTION:-}
  SPARE=${HA_STANDALONE:+w1}
  [[ -z $SPARE || $NODES = m1 ]] || die "HA_STANDALONE requires MASTERS=1 and WORKERS=0"
  select_layout "${HA_LAYOUT:-kubeadm}"
  ! is_systemd || [ -z "$PRODUCTION$SPARE" ] || die "HA_LAYOUT=systemd supports neither HA_PRODUCTION nor HA_STANDALONE"
  [[ ${HA_CONTAINERD:-1} =~ ^[12]$ ]] || die "HA_CONTAINERD must be 1 or 2"
  [[ -z $PRODUCTION || (($NODES = *w2* || $SPARE) && $MINOR -ge 29) ]] ||
    die "HA_PRODUCTION requires WORKERS=2 or HA_STANDALONE, and Kubernetes 1.29 or later"
  select_site

  ! is_plain_site || saved=$(saved_directory "$VERSION $NODES $SHARE $LAYOUT $PRODUCTION $SPARE ${HA_CONTAINERD:-1}")
  if [ -d "$saved" ]; then restore_cluster "$saved"; else create_cluster; fi
  wait_for "the cluster is healthy" 240 cluster_is_healthy
  [ -z "$saved" ] || [ -d "$saved" ] || save_hosts "$saved"
  complete_site
  mark
  echo "The cluster is up. Try: ha.sh ssh m1 kubectl get nodes; perennial -f $WORK/cluster.yaml"
}

restore_cluster() {
  local booted=$EPOCHSECONDS
  restore_hosts "$1"
  wait_for "the pods have started" 240 pods_have_started_since "$booted" -A
  wait_for "the controllers have leaders" 90 leaders_renew_leases
}

create_cluster() {
  local host
  TOKEN=e2ee2e.$(openssl rand -hex 8)

  create_work_directory
  install_programs
  save_settings
  write_node_units
  write_haproxy_config >haproxy.cfg
  [ "$ENDPOINT" != dns ] || write_dns_config
  write_cluster_file ha
  ln -s "m1/$(pki_path m1 admin.conf)" kubeconfig
  for host in $NODES $SPARE; do create_node "$host"; done
  [ -z "$JUMP" ] || create_jump_host
  [ "$API_KIND" != encrypted ] || write_encryption_config
  ! is_kubespray || create_etcd_certificates
  ! is_systemd || create_systemd_certificates
  start_hosts
  wait_for "the hosts have booted" 60 each "$NODES $SPARE" on ctr version
  in_parallel "$NODES $SPARE" import_images
  rm -r local/images

  if is_systemd; then install_with_systemd; else install_with_kubeadm; fi
  sed "s/10.96.0.20/'$(service_address 20)'/" "$HERE/kubeadm/workload.yaml" >workload.yaml
  wait_for "the workload is applied" 60 kube apply -f workload.yaml
  [ -z "$PRODUCTION" ] || deploy_production
}

install_with_kubeadm() {
  local host certificate_key
  certificate_key=$(openssl rand -hex 32)
  init_first_node "$certificate_key"
  for host in ${CONTROL#m1}; do join_node "$host" "$certificate_key"; done
  in_parallel "${NODES#"$CONTROL"}" join_node
  [ "$MINOR" -ge 29 ] || [ "$CONTROL" = m1 ] || replace_dead_watches
  for host in $CONTROL; do cp "$host/$KUBE/admin.conf" "$host/root/.kube/config"; done
  [ "$API_KIND" != encrypted ] || harden_api_servers
}

# Before 1.29, an interruption of etcd can leave an API server with a watch that never delivers another event.
# Stacked etcd loses its quorum when the second member joins. Kubespray's members, which all API servers use, restart after each join.
replace_dead_watches() {
  local hosts=m1
  ! is_kubespray || hosts=$CONTROL
  in_parallel "$hosts" restart_containers kube-apiserver
  wait_for "the API servers are ready" 240 each "$hosts" api_is_ready
}

init_first_node() {
  local ca cas="ca front-proxy-ca" config=/root/kubeadm.yaml
  if is_kubespray; then config=/$KUBE/kubeadm-config.yaml; else cas+=" etcd-ca"; fi
  kubeadm_config "$1" >"m1/$config"
  for ca in $cas; do run_kubeadm m1 init phase certs "$ca" --config "$config"; done
  # The CAs must be older than any leaf certificate that `expire` backdates.
  redate cas 3650 $((EPOCHSECONDS + 3200 * DAY)) "$PKI"/{ca,front-proxy-ca}.crt "$(stored m1 etcd/ca.crt)"
  ! is_kubespray || start_external_etcd
  run_kubeadm m1 init --config "$config" --upload-certs --skip-phases=preflight,addon/coredns
  progress "m1 runs Kubernetes $VERSION, etcd $ETCD_TAG and containerd $(local/bin/containerd --version | cut -d' ' -f3)"
}

# join_node HOST [CERTIFICATE_KEY]
join_node() {
  local role=()
  ! is_control_plane "$1" || role=(--control-plane --certificate-key "$2")
  run_kubeadm "$1" join "$(endpoint_host):6443" --node-name "$1" --token "$TOKEN" --skip-phases=preflight --cri-socket "$CRI_SOCKET" \
    --discovery-token-ca-cert-hash "sha256:$(certificate_key_hash <"$PKI/ca.crt")" "${role[@]}"
  # kubeadm has rewritten etcd's CA file with the same content, which `prove` would take for a change.
  ! is_control_plane "$1" || ! is_kubespray || on "$1" systemctl restart etcd
  progress "$1 has joined"
}

run_kubeadm() {
  on "$1" env -u https_proxy -u HTTPS_PROXY -u no_proxy kubeadm "${@:2}" >>"$WORK/kubeadm.log" 2>&1 || die "kubeadm $2 failed on $1: $(tail -15 "$WORK/kubeadm.log")"
}

# kubeadm_config CERTIFICATE_KEY
kubeadm_config() {
  local api=kubeadm.k8s.io/v1beta$((MINOR < 22 ? 2 : MINOR < 31 ? 3 : 4)) taints=
  [ "$NODES" != "$CONTROL" ] || taints=', taints: []' # without a worker, the workload runs on m1
  cat <<YAML
apiVersion: $api
kind: InitConfiguration
bootstrapTokens: [{token: "$TOKEN"}]
certificateKey: "$1"
nodeRegistration: {name: m1, criSocket: "$CRI_SOCKET"$taints}
---
apiVersion: $api
kind: ClusterConfiguration
kubernetesVersion: $VERSION
imageRepository: $REGISTRY
$([ "$ENDPOINT" = none ] || echo "controlPlaneEndpoint: '$(endpoint_host):6443'")
networking: {podSubnet: "$POD_RANGE", serviceSubnet: "$SERVICE_RANGE"}
$(if is_kubespray; then kubespray_cluster_settings; else echo "etcd: {local: {imageTag: $ETCD_TAG, dataDir: $(data_directory etcd)}}"; fi)
$(kubeadm_key_setting)
${PRODUCTION:+$(verify_kubelets_setting)}
---
$(kubelet_config)
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0}
YAML
}

kubelet_config() {
  cat <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
${PRODUCTION:+serverTLSBootstrap: true}
YAML
}

# Before 1.27, the container runtime is a flag of the kubelet. kubeadm passes it itself.
runtime_flags() { [ "$MINOR" -ge 27 ] || printf '%s\n' --container-runtime=remote "--container-runtime-endpoint=$CRI_SOCKET"; }
runtime_setting() { [ "$MINOR" -lt 27 ] || echo "containerRuntimeEndpoint: $CRI_SOCKET"; }

cluster_is_healthy() {
  each "$CONTROL" api_is_ready && client_works client && client_works legacy && each "$CONTROL" aggregated_api_responds &&
    system_pods_are_ready 0 && { [ -z "$PRODUCTION" ] || production_is_healthy; }
}

status() {
  local host processes=kubelet,etcd,kube-apiserver,kube-controller,kube-scheduler,kube-proxy
  echo "Kubernetes $VERSION, load average $(cut -d' ' -f1-3 /proc/loadavg)"
  for host in $NODES; do
    echo "$host: CA until $(expiry_date "$(stored "$host" ca.crt)"), kubelet until $(expiry_date "$(kubelet_pem "$host")");" \
      "running: $(on "$host" ps -o comm= -C "$processes" | sort | xargs)"
    is_control_plane "$host" || continue
    echo "    API server until $(expiry_date "$(stored "$host" apiserver.crt)")," \
      "readyz: $(net curl -sk --max-time 3 "https://$(url_host "$host"):6443/readyz" | tail -1)"
  done
  etcd_client --command-timeout=2s endpoint health 2>&1 | grep '^https' || true
  LIMIT=5 kube get nodes 2>&1 | grep -v '^E[0-9]' || true
}
