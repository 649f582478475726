# shellcheck shell=bash
# The values of HA_API.

has_ecdsa_keys() { [ "$API_KIND" = ecdsa ]; }

# Prints the environment of etcd, the API servers and all units.
server_environment() {
  if [ "$API_KIND" = large ]; then
    # With Go's defaults, five of each with 400 MiB of data need more than 24 GiB.
    echo GOMEMLIMIT=1400MiB
  elif is_control_plane m5; then
    # Five control planes under load use over half of two cores, so starting a few pods can starve etcd's leader.
    # With one running thread per process, they use about a fifth less.
    echo GOMAXPROCS=1
  fi
}

# A site's data is older than the last compaction. Otherwise, each watch that resumes after a member's restart makes another member
# read all 400 MiB while it blocks writes.
compact_etcd() {
  local revision
  revision=$(etcd_client get /none -w fields | awk '/"Revision"/ {print $3}')
  LIMIT=70 etcd_client --command-timeout=60s compact --physical "$revision" >/dev/null
}

# kubeasz always disables anonymous access.
rejects_anonymous() { is_systemd || [ "$API_KIND" = encrypted ]; }

# Prints the setting of kubeadm's ClusterConfiguration.
kubeadm_key_setting() {
  has_ecdsa_keys || return 0
  if [ "$MINOR" -ge 31 ]; then echo 'encryptionAlgorithm: ECDSA-P256'; else echo 'featureGates: {PublicKeysECDSA: true}'; fi
}

# Prints the path on the hosts. The static pod already mounts this directory.
encryption_config_path() { echo "/$(dirname "$(pki_path m1 ca.crt)")/encryption.yaml"; }

write_encryption_config() {
  local host secret
  secret=$(openssl rand -base64 32)
  for host in $CONTROL; do
    install -Dm 600 /dev/stdin "$WORK/$host$(encryption_config_path)" <<YAML
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers: [{aescbc: {keys: [{name: key1, secret: "$secret"}]}}, {identity: {}}]
YAML
  done
}

# `kubeadm join` needs anonymous access, so the manifests are edited afterwards. The HTTP probes would get status 401.
harden_api_servers() {
  local host
  for host in $CONTROL; do
    sed -e "/^    - kube-apiserver$/a\\    - --anonymous-auth=false\\n    - --encryption-provider-config=$(encryption_config_path)" \
      -e 's/httpGet:/tcpSocket:/; \,path: /\(livez\|readyz\)$,d; /scheme: HTTPS/d' \
      "$host/$KUBE/manifests/kube-apiserver.yaml" >"$host/root/kube-apiserver.yaml"
    cat "$host/root/kube-apiserver.yaml" >"$host/$KUBE/manifests/kube-apiserver.yaml"
    rm "$host/root/kube-apiserver.yaml"
  done
  wait_for "the API servers reject anonymous requests" 240 each "$CONTROL" api_is_hardened
}

api_is_hardened() {
  [ "$(net curl -sk --max-time 3 -o /dev/null -w '%{http_code}' "https://$(url_host "$1"):6443/readyz")" = 401 ] && api_is_ready "$1"
}
