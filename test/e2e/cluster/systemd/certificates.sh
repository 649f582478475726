# shellcheck shell=bash
# The certificates of kubeasz's layout. cfssl issues them from one CA in $WORK/deploy, which stands for the machine where ezctl runs.
# Only the kubelet's certificate differs between nodes. Ansible copies all files with mode 0644, including the keys.

CALICO_SSL=etc/calico/ssl

create_systemd_certificates() (
  local host name addresses=127.0.0.1 server admin_server
  server=$(endpoint_host) admin_server=$server
  ! has_kube_lb || server=127.0.0.1 admin_server=$(url_host m1)
  set -o pipefail
  mkdir "$WORK/deploy"
  cd "$WORK/deploy" || exit
  for host in $CONTROL; do addresses+=,$(host_address "$host"); done
  echo '{"signing": {"default": {"expiry": "438000h", "usages": ["signing", "key encipherment", "server auth", "client auth"]}}}' >signing.json
  cfssl_request kubernetes-ca k8s | cfssl gencert -loglevel 3 -initca - | cfssljson -bare ca
  # The CA must be older than any leaf certificate that `expire` backdates.
  "$(tool_path)" redate cas $((EPOCHSECONDS - 500 * DAY)) $((EPOCHSECONDS + 36000 * DAY)) ca.pem -- ca.pem

  cfssl_issue etcd etcd k8s "$addresses"
  cfssl_issue kubernetes kubernetes k8s "$addresses,$GATEWAY,$(service_address 1)$(printf ,%s kubernetes{,.default{,.svc{,.cluster{,.local}}}})$([ "$ENDPOINT" != dns ] || echo ",$ENDPOINT_NAME")"
  cfssl_issue aggregator-proxy aggregator k8s
  cfssl_issue calico calico k8s
  cfssl_issue admin admin system:masters
  write_kubeconfig admin admin "$admin_server"
  cfssl_issue kube-proxy system:kube-proxy k8s
  write_kubeconfig kube-proxy kube-proxy "$server"
  for name in kube-controller-manager kube-scheduler; do
    cfssl_issue $name system:$name system:$name
    write_kubeconfig $name system:$name "$server"
  done
  for host in $NODES; do
    cfssl_issue kubelet "system:node:$host" system:nodes "127.0.0.1,$(host_address "$host"),$host"
    write_kubeconfig kubelet "system:node:$host" "$server"
    distribute_certificates "$host"
  done
)

# cfssl_request COMMON_NAME ORGANIZATION
cfssl_request() {
  local key='"algo": "rsa", "size": 2048'
  ! has_ecdsa_keys || key='"algo": "ecdsa", "size": 256'
  printf '{"CN": "%s", "key": {%s}, "names": [{"C": "CN", "ST": "HangZhou", "L": "XS", "O": "%s", "OU": "System"}]}' "$1" "$key" "$2"
}

# cfssl_issue NAME COMMON_NAME ORGANIZATION [SANS]
cfssl_issue() {
  cfssl_request "$2" "$3" | cfssl gencert -loglevel 3 -ca ca.pem -ca-key ca-key.pem -config signing.json ${4:+-hostname "$4"} - |
    cfssljson -bare "$1"
}

# write_kubeconfig NAME USER SERVER_ADDRESS
write_kubeconfig() {
  cat >"$1.kubeconfig" <<YAML
apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: $(base64 -w0 ca.pem)
    server: https://$3:6443
  name: kubernetes
contexts:
- context:
    cluster: kubernetes
    user: $2
  name: default
current-context: default
kind: Config
users:
- name: $2
  user:
    client-certificate-data: $(base64 -w0 "$1.pem")
    client-key-data: $(base64 -w0 "$1-key.pem")
YAML
}

distribute_certificates() {
  local root=$WORK/$1
  install -Dm 644 -t "$root/$KUBE/ssl" ca.pem kubelet{,-key}.pem
  install -Dm 644 -t "$root/$KUBE" {kubelet,kube-proxy}.kubeconfig
  install -Dm 644 -t "$root/$CALICO_SSL" ca.pem calico{,-key}.pem
  install -Dm 644 admin.kubeconfig "$root/root/.kube/config"
  is_control_plane "$1" || return 0
  install -m 644 -t "$root/$KUBE/ssl" ca-key.pem {kubernetes,aggregator-proxy,etcd}{,-key}.pem
  install -m 644 -t "$root/$KUBE" kube-{controller-manager,scheduler}.kubeconfig
}
