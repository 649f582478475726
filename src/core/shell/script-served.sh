# shellcheck shell=sh
# Live verification in the generated script: served certificates, health checks, and a write to the API.
# INPUTS: listeners. OUTPUTS: an API object, which is created and deleted again.

# Fails for IPv6 with OpenSSL before 1.1, whose s_client takes the first colon as the port separator, so verification would fail.
can_dial() {
  [ -n "$DIALS_IPV6" ] || return 0
  case $(openssl version 2>/dev/null) in 'OpenSSL 0.'* | 'OpenSSL 1.0.'*) stop "$t_no_ipv6" ;; esac
}

# ask SCHEME HOST PORT METHOD PATH [CERT KEY]: sends an HTTP request and prints the response.
ask() {
  if [ "$1" = https ]; then
    # Avoid a command substitution, which would strip the final empty line.
    printf '%s %s HTTP/1.0\r\nHost: %s\r\nAccept: application/json\r\nContent-Type: application/json\r\nContent-Length: %s\r\n\r\n%s' \
      "$4" "$5" "$2" "${#body}" "$body" |
      limited 10 openssl s_client -quiet -connect "$2:$3" ${6:+-cert "$6" -key "$7"} 2>/dev/null
  elif command -v curl >/dev/null 2>&1; then
    curl -s -i --max-time 10 "http://$2:$3$5" 2>/dev/null
  else
    wget -q -S -O - "http://$2:$3$5" 2>&1 </dev/null | sed 's/^ *//'
  fi
}

http_status() { ask "$@" | sed -n '1s/^HTTP[^ ]* \([0-9]*\).*/\1/p'; }

# api_client KUBECONFIG USER: extracts the user's certificate and key.
api_client() { kube_get "$ROOT$1" "$2" cert >"$W/api.crt" && kube_get "$ROOT$1" "$2" key >"$W/api.key"; }

# answers SCHEME HOST PORT METHOD PATH [KUBECONFIG USER]: succeeds for 200 only. A server that rejects anonymous requests does so
# before it runs any check, so the request is repeated as the user.
answers() {
  body=''
  case $(http_status "$1" "$2" "$3" "$4" "$5") in
    200) return 0 ;;
    401 | 403) [ $# = 7 ] && api_client "$6" "$7" && [ "$(http_status "$1" "$2" "$3" "$4" "$5" "$W/api.crt" "$W/api.key")" = 200 ] ;;
    *) return 1 ;;
  esac
}

# Converts an openssl fingerprint to the format of sha256sum.
plain_print() { sed 's/.*=//; s/://g; y/ABCDEF/abcdef/'; }

served() {
  limited 10 openssl s_client -connect "$1:$2" ${3:+-servername "$3"} </dev/null 2>/dev/null |
    openssl x509 -noout -fingerprint -sha256 2>/dev/null | plain_print
}

# serves HOST PORT SNI SHA256: checks that the endpoint serves this certificate, or any certificate if SHA256 is empty.
serves() {
  presented=$(served "$1" "$2" "$3")
  [ -n "$presented" ] && { [ -z "$4" ] || [ "$presented" = "$4" ]; }
}

slot_print() { openssl x509 -in "$W/slot-$1.crt" -noout -fingerprint -sha256 | plain_print; }

# etcd_reads HOST PORT CERT KEY: checks /health, which does a quorum read. With --listen-client-http-urls this port serves only
# gRPC.
etcd_reads() {
  body=''
  ask https "$1" "$2" GET /health "$ROOT$3" "$ROOT$4" >"$W/api.health"
  if grep -q '^HTTP/' "$W/api.health"; then grep -q '"health" *: *"\{0,1\}true' "$W/api.health"
  else [ -n "$(served "$1" "$2" '')" ] && ( etcdctl_reads "$@" )
  fi
}

# etcdctl_reads HOST PORT CERT KEY: the same check over gRPC, with etcdctl of the host or of etcd's container. Sets runtime and id.
etcdctl_reads() {
  url=https://$1:$2
  if command -v etcdctl >/dev/null 2>&1; then
    # Old releases exit with 0 for an unhealthy member.
    ETCDCTL_API=3 limited 20 etcdctl --endpoints "$url" --insecure-skip-tls-verify --cert "$ROOT$3" --key "$ROOT$4" endpoint health 2>&1 |
      grep -q ' is healthy'
  else
    choose_runtime etcd 2>/dev/null && id=$(containers etcd | sed -n 1p) && [ -n "$id" ] &&
      in_etcd etcdctl --endpoints "$url" --insecure-skip-tls-verify --cert "$3" --key "$4" endpoint health
  fi
}

# api_write KUBECONFIG USER HOST PORT: checks that the API accepts writes, by creating and deleting a ConfigMap.
api_write() {
  api_client "$1" "$2" || return 1
  objects=/api/v1/namespaces/kube-system/configmaps
  body="{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"perennial-by-hand-$D12\"}}"
  code=$(http_status https "$3" "$4" POST "$objects" "$W/api.crt" "$W/api.key")
  body=''
  [ "$code" = 201 ] || [ "$code" = 409 ] || return 1
  ask https "$3" "$4" DELETE "$objects/perennial-by-hand-$D12" "$W/api.crt" "$W/api.key" | sed -n 1p | grep -q '^HTTP/[0-9.]* 200'
}

# prove_live NUMBER: retries the verification for a minute, because the last restarted process may only just have become healthy.
prove_live() { wait_for 60 live "$1" || stop "$t_not_proved"; }
