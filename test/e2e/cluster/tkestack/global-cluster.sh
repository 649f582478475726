# shellcheck shell=bash
# The global cluster of a standalone cluster: one API server with its own etcd and CA, next to the load balancer.

GLOBAL=$TKE/global
GLOBAL_PORT=7443

kube_global() { kube --kubeconfig "$GLOBAL/kubeconfig" "$@"; }

start_global_cluster() {
  local program host
  mkdir -p "$GLOBAL"
  # These are the versions that the cluster runs.
  for program in etcd kube-apiserver; do
    on m1 "cp /proc/\$(pgrep -xo $program)/exe /tmp/$program"
    mv "$WORK/m1/tmp/$program" "$GLOBAL/"
  done
  generate_global_certificates
  start_daemon etcd nsenter -t "$(cat "$WORK/pid")" -n "$GLOBAL/etcd" --data-dir "$GLOBAL/data"
  start_daemon kube-apiserver nsenter -t "$(cat "$WORK/pid")" -n "$GLOBAL/kube-apiserver" --etcd-servers http://127.0.0.1:2379 \
    --bind-address "$GATEWAY" --advertise-address "$GATEWAY" --secure-port "$GLOBAL_PORT" --service-cluster-ip-range 10.97.0.0/24 \
    --tls-cert-file "$GLOBAL/server.crt" --tls-private-key-file "$GLOBAL/server.key" --client-ca-file "$GLOBAL/ca.crt" \
    --service-account-key-file "$GLOBAL/server.key" --service-account-signing-key-file "$GLOBAL/server.key" \
    --service-account-issuer https://global.invalid --authorization-mode RBAC
  global_kubeconfig "$GATEWAY:$GLOBAL_PORT" >"$GLOBAL/kubeconfig"
  for host in $CONTROL; do install -m 600 "$GLOBAL/kubeconfig" "$WORK/$host/root/global.kubeconfig"; done
  start_global_relay
  wait_for "the global cluster is ready" 90 kube_global get --raw /readyz
  kube_global create -f "$HERE/tkestack/credential-crd.yaml" >/dev/null
}

# start_daemon NAME COMMAND...: runs the command in the cluster's outer PID namespace, so that `ha.sh down` stops it.
start_daemon() {
  setsid nsenter --pid="/proc/$(cat "$WORK/pid")/ns/pid_for_children" env no_proxy='*' NO_PROXY='*' "${@:2}" >"$GLOBAL/$1.log" 2>&1 </dev/null &
}

# Forwards a free port of this machine's loopback address to the global cluster.
start_global_relay() {
  local port
  port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
  start_daemon relay socat "TCP-LISTEN:$port,bind=127.0.0.1,fork,reuseaddr,nodelay" \
    "EXEC:'nsenter -t $(cat "$WORK/pid") -n socat - \"TCP:$GATEWAY:$GLOBAL_PORT,nodelay\"'"
  (umask 077 && global_kubeconfig "127.0.0.1:$port" >"$WORK/global.kubeconfig")
}

generate_global_certificates() {
  local leaf=(-CA "$GLOBAL/ca.crt" -CAkey "$GLOBAL/ca.key" -addext basicConstraints=CA:FALSE)
  generate_certificate "$GLOBAL/ca" /CN=kubernetes
  generate_certificate "$GLOBAL/server" /CN=kube-apiserver "${leaf[@]}" -addext "subjectAltName=IP:127.0.0.1,IP:$GATEWAY"
  generate_certificate "$GLOBAL/admin" /O=system:masters/CN=kubernetes-admin "${leaf[@]}"
}

# generate_certificate PATH_WITHOUT_EXTENSION SUBJECT OPENSSL_ARG...
generate_certificate() { openssl req -x509 -newkey rsa:2048 -nodes -days 365 -keyout "$1.key" -out "$1.crt" -subj "$2" "${@:3}" 2>/dev/null; }

# global_kubeconfig ADDRESS:PORT
global_kubeconfig() {
  cat <<YAML
apiVersion: v1
kind: Config
clusters:
- name: global
  cluster:
    server: https://$1
    certificate-authority-data: $(base64 -w0 "$GLOBAL/ca.crt")
users:
- name: kubernetes-admin
  user:
    client-certificate-data: $(base64 -w0 "$GLOBAL/admin.crt")
    client-key-data: $(base64 -w0 "$GLOBAL/admin.key")
contexts:
- name: kubernetes-admin@global
  context: {cluster: global, user: kubernetes-admin}
current-context: kubernetes-admin@global
YAML
}
