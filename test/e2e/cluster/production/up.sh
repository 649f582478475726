# shellcheck shell=bash
# With HA_PRODUCTION, `up` adds CoreDNS, kubelet serving certificates that the cluster CA signs, and the production workloads.

build_coredns_image() {
  [ -x "${HA_COREDNS:-}" ] || die "set HA_COREDNS to the path of the coredns program"
  build_image "$1" "$REGISTRY/coredns:1" "/coredns=$HA_COREDNS"
}

# Prints the part of kubeadm's ClusterConfiguration with which the API servers verify the kubelets.
verify_kubelets_setting() {
  local flag=kubelet-certificate-authority ca
  ca=/$(pki_path m1 ca.crt)
  if [ "$MINOR" -lt 31 ]; then echo "apiServer: {extraArgs: {$flag: $ca}}"; else echo "apiServer: {extraArgs: [{name: $flag, value: $ca}]}"; fi
}

deploy_production() {
  local pki=$WORK/production
  mkdir "$pki"
  wait_for "the API servers reach the aggregated API" 120 each "$CONTROL" serves_openapi
  { object v1 Namespace prod && volume_definition && coredns_objects; } | kube apply -f - >/dev/null
  wait_for "the kubelets have serving certificates" 60 approve_serving_csrs

  openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=policy-ca -keyout "$pki/ca.key" -out "$pki/ca.crt" 2>/dev/null
  issue policy "$pki/ca.crt" "$pki/ca.key" subjectAltName=DNS:policy.prod.svc
  kube -n prod create secret generic policy-tls --from-file tls.crt="$pki/policy.crt" --from-file tls.key="$pki/policy.key" \
    --from-file "$pki/ca.crt" >/dev/null
  issue etcd-reader "$(stored m1 etcd/ca.crt)" "$(stored m1 etcd/ca.key)" extendedKeyUsage=clientAuth
  apply_etcd_reader_secret

  production_workloads >"$pki/workloads.yaml"
  LIMIT=60 wait_for "the production workloads are applied" 60 kube apply -f "$pki/workloads.yaml"
  wait_for "the production workloads are ready" 240 production_pods_are_ready
  policy_webhook "$pki/ca.crt" | kube apply -f - >/dev/null
  start_traffic
}

# An API server blocks /openapi/v3, and thus `kubectl apply`, while it connects to an aggregated API that its node cannot reach yet.
serves_openapi() { aggregated_api_responds "$1" && kube_at "$1" get --raw /openapi/v3 >/dev/null; }

# The cluster has no approver for these requests, as with kubeadm's defaults.
approve_serving_csrs() {
  local csr
  for csr in $(kube get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving | awk '$NF == "Pending" {print $1}'); do
    kube certificate approve "$csr"
  done
  each "$NODES" serves_file 10250 kubelet.crt
}

# issue NAME CA_FILE CA_KEY_FILE EXTENSION
issue() {
  create_csr "/CN=$1" "$WORK/production/$1.key" |
    openssl x509 -req -days 365 -CA "$2" -CAkey "$3" -extfile <(echo "$4") -out "$WORK/production/$1.crt" 2>/dev/null
}

apply_etcd_reader_secret() {
  kube -n kube-system create secret generic etcd-reader --from-file etcd-ca.crt="$(stored m1 etcd/ca.crt)" --dry-run=client -o yaml \
    --from-file etcd.crt="$WORK/production/etcd-reader.crt" --from-file etcd.key="$WORK/production/etcd-reader.key" |
    kube apply --server-side --force-conflicts -f - >/dev/null
}

start_traffic() {
  local units=$WORK/m1/etc/systemd/system
  mkdir -p "$WORK/m1/var/log/production"
  printf '%s\n' '[Service]' "ExecStart=/usr/local/bin/ha-tool traffic http://$WEB_ADDRESS/ $NAME_SERVER web.prod.svc.cluster.local." \
    StandardOutput=append:/var/log/production/log >"$units/traffic.service"
  ln -s ../traffic.service "$units/multi-user.target.wants/"
  on m1 systemctl start traffic
}

# Makes the workloads load the CAs that `expire -ca` has installed. The webhook must admit the new pods, so it is replaced last.
reload_production_cas() {
  apply_etcd_reader_secret
  kube -n kube-system delete pods -l 'app in (coredns, csi-fuse, etcd-reader)' --grace-period=1 --wait=false >/dev/null
  LIMIT=60 kube -n prod delete pods -l 'app notin (web, policy)' --grace-period=1 >/dev/null
  kube -n prod rollout restart deployment/policy >/dev/null
  wait_for "the webhook has restarted" 90 kube -n prod rollout status deployment/policy
  wait_for "the production workloads have loaded the CAs" 120 production_is_healthy
  mark_production
}
