# shellcheck shell=bash
# Checks for `prove -rolled`: a replaced key is gone from every location, and no server accepts it.

key_is_replaced() {
  local public
  [ "$(current_key_hash "$1")" != "$(marked_key_hash "$1")" ] || fail "it is the old key" || return 1
  if [ "$1" = sa ]; then public=$(key_hash -pubin -in "$PKI/sa.pub"); else public=$(certificate_key_hash <"$(stored m1 "$(key_path "$1").crt")"); fi
  [ "$(current_key_hash "$1")" = "$public" ] || fail "the public key does not match"
}

# Prints the body of every PEM block on stdin, one per line, including blocks inside base64 or JSON strings.
pem_bodies() {
  local text encoded
  text=$(cat)
  {
    echo "$text"
    grep -oE 'LS0tLS1CRUdJT[A-Za-z0-9+/=]+' <<<"$text" | while read -r encoded; do base64 -d <<<"$encoded"; done
  } | sed 's/\\\+n//g' | tr -d ' \n' | grep -oE -e '-----[A-Za-z0-9+/=]{100,}' | tr -d - | sort -u
}

# Prints bytes of an RSA modulus or an ECDSA point in hexadecimal. Certificates, public keys and private keys all contain them.
key_bytes() { openssl pkey -pubout -outform DER -in "$1" | tail -c 64 | head -c 56 | basenc --base16 -w0; }

# lacks_key KEY_BYTES LOCATION: checks stdin.
lacks_key() {
  local body
  for body in $(pem_bodies); do
    ! base64 -d <<<"$body" | basenc --base16 -w0 | grep -q "$1" || fail "$2 contains it" || return 1
  done
}

# files_lack_key HOST KEY_BYTES
files_lack_key() {
  local name text files
  files=$(on "$1" "grep -rlIE -e '-----BEGIN|LS0tLS1CRUdJT' /$KUBE /root/.kube/config /{var/lib,data}/kubelet 2>/dev/null |
    while read -r file; do echo \$file \$(tr '\n' ' ' <\$file); done") || return 1
  while read -r name text; do lacks_key "$2" "$1:$name" <<<"$text" || return 1; done <<<"$files"
}

api_lacks_key() {
  local name text objects
  local format='jsonpath={range .items[*]}{.kind}/{.metadata.namespace}/{.metadata.name} {.data}{.spec.caBundle} {.webhooks}{"\n"}{end}'
  # The Helm releases are the random data with which `fill` makes a cluster large.
  objects=$(kube get secrets -A --field-selector 'type!=helm.sh/release.v1' -o "$format" &&
    kube get configmaps,apiservices,validatingwebhookconfigurations,mutatingwebhookconfigurations -A -o "$format") ||
    fail "cannot list the objects" || return 1
  while read -r name text; do lacks_key "$1" "$name" <<<"$text" || return 1; done < <(grep -E 'BEGIN|LS0t' <<<"$objects")
}

# client_lacks_key APP KEY_BYTES
client_lacks_key() {
  local ca
  ca=$(query_client "$1" ca) && lacks_key "$2" "the process of $1" <<<"$ca"
}

kubelet_is_newer_than_kubeconfig() {
  local started
  started=$(kube get --raw "/api/v1/nodes/$1/proxy/metrics" | awk '$1 == "process_start_time_seconds" {printf "%d", $2 + 2}')
  [ "${started:-0}" -ge "$(stat -c %Z "$WORK/$1/$KUBE/kubelet.conf")" ] || fail "the kubelet of $1 is older"
}

# issue_probes CA SUBJECT: issues client certificates with the old key and with the new one.
# Both are valid, so that no date can explain a rejection.
issue_probes() {
  local pair ca directory=$WORK/local/probe
  mkdir -p "$directory"
  ca=$(key_path "$1")
  for pair in old:marked new:stored; do
    create_csr "$2" "$directory/${pair%%:*}.key" |
      openssl x509 -req -days 1 -set_serial "$RANDOM" -CA "$("${pair#*:}" m1 "$ca.crt")" -CAkey "$("${pair#*:}" m1 "$ca.key")" \
        -extfile <(echo extendedKeyUsage=clientAuth) -out "$directory/${pair%%:*}.crt" 2>/dev/null || true
  done
}

# accepts HOST ADDRESS:PORT/PATH old|new|'' [HEADERS]: succeeds if the response has status 200.
accepts() {
  local identity=()
  [ -z "$3" ] || identity=(-cert "/usr/local/probe/$3.crt" -key "/usr/local/probe/$3.key")
  printf 'GET /%s HTTP/1.0\r\n%b\r\n' "${2#*/}" "${4:-}" |
    on "$1" timeout 10 openssl s_client -quiet -connect "'${2%%/*}'" "${identity[@]}" 2>/dev/null | head -1 | grep -q ' 200 '
}

# rejects_old_probe HOST URLS [HEADERS]: also requires that the new probe is accepted, so that a dead server does not pass.
rejects_old_probe() {
  local url urls
  read -ra urls <<<"${2//HOST/$(url_host "$1")}"
  for url in "${urls[@]}"; do
    accepts "$1" "$url" new "${3:-}" || fail "$1: $url rejects the new certificate" || return 1
    ! accepts "$1" "$url" old "${3:-}" || fail "$1: $url accepts the old certificate" || return 1
  done
}

# accepts_token HOST TOKEN
accepts_token() { accepts "$1" "$(url_host "$1"):6443/api" '' "Authorization: Bearer $2\r\n"; }

rejects_old_token() {
  api_is_ready "$1" || return 1
  ! accepts_token "$1" "$(cat "$WORK/base/token")" || fail "$1 accepts it"
}

token_secrets_work() {
  local pair secrets
  secrets=$(kube get secrets -A --field-selector type=kubernetes.io/service-account-token \
    -o jsonpath='{range .items[*]}{.metadata.name}:{.data.token} {end}') || return 1
  for pair in $secrets; do
    accepts_token m1 "$(base64 -d <<<"${pair#*:}")" || fail "the token of ${pair%:*} is rejected" || return 1
  done
}

# has_no_chain HOST CERTIFICATE [PORT]: the cross-signed certificate does not contain the old key, so lacks_key misses it.
has_no_chain() {
  local count
  [ "$(grep -c 'BEGIN CERTIFICATE' "$(stored "$1" "$2")")" = 1 ] || fail "$1: $2 has a chain" || return 1
  [ -n "${3:-}" ] || return 0
  count=$(on "$1" timeout 5 openssl s_client -showcerts -connect "'$(url_host "$1"):$3'" 2>/dev/null | grep -c 'BEGIN CERTIFICATE') || true
  [ "$count" = 1 ] || fail "$1:$3 presents $count certificates"
}

prove_rotation() {
  local old_key verifiers="HOST:6443/api 127.0.0.1:10257/metrics"
  old_key=$(key_bytes "$(marked m1 "$(key_path "$1").key")")
  check "$1: the key is new" key_is_replaced "$1"
  check "$1: no file of a node or of a pod's volume contains the old key" each "$NODES" files_lack_key "$old_key"
  check "$1: no ConfigMap, Secret or caBundle contains the old key" api_lacks_key "$old_key"
  case $1 in
    ca)
      # Kubernetes 1.20 reloads its certificate once a minute.
      check "ca: the cross-signed certificate is gone" retry 70 each "$CONTROL" has_no_chain apiserver.crt 6443
      issue_probes ca /O=system:masters/CN=admin
      check "ca: API servers, controller-managers and schedulers reject an old administrator" \
        each "$CONTROL" rejects_old_probe "$verifiers 127.0.0.1:10259/metrics"
      check "ca: kubelets reject an old administrator" each "$NODES" rejects_old_probe HOST:10250/pods
      check "ca: kubelets have started since kubelet.conf changed" each "$NODES" kubelet_is_newer_than_kubeconfig
      check "ca: running in-cluster clients do not trust the old key" each "client legacy" client_lacks_key "$old_key"
      ;;
    etcd-ca)
      check "etcd-ca: the cross-signed certificate is gone" each "$CONTROL" has_no_chain etcd/server.crt 2379
      issue_probes etcd-ca /CN=client
      check "etcd-ca: every member rejects an old client and an old peer" \
        each "$CONTROL" rejects_old_probe "HOST:2379/version HOST:2380/version"
      ;;
    front-proxy-ca)
      check "front-proxy-ca: the cross-signed certificate is gone" each "$CONTROL" has_no_chain front-proxy-client.crt
      issue_probes front-proxy-ca /CN=front-proxy-client
      check "front-proxy-ca: API servers, controller-managers and the aggregated API reject an old proxy" \
        each "$CONTROL" rejects_old_probe "$verifiers $(bracket "$(service_address 20)"):443/apis/rig.example/v1" 'X-Remote-User: admin\r\nX-Remote-Group: system:masters\r\n'
      ;;
    sa)
      check "sa: every API server rejects an old token" each "$CONTROL" rejects_old_token
      check "sa: the token of every token Secret is accepted" token_secrets_work
      ;;
  esac
}
