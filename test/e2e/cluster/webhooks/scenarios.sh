# shellcheck shell=bash
# The scenarios of webhooks.sh: their certificates, and the requests that depend on them.

# Sets NAME, the API group of its custom or aggregated resources, and the directory of its files.
select_name() {
  [[ $1 =~ ^[a-z][a-z0-9-]*$ ]] || die "$1 is not a valid name for a namespace"
  NAME=$1 GROUP=$1.rig.example FILES=$WORK/webhooks/$1
}

deploy() {
  local caller=admission leaf_days=-1 ca_days=3000 keeps_key='' bundle=ca
  case $1 in
    healthy | replaced-secret) leaf_days=300 ;;
    expiring) leaf_days=10 ;;
    expiring-with-key) leaf_days=10 keeps_key=1 ;;
    expired | stale-pod) ;;
    expired-with-key) keeps_key=1 ;;
    expired-ca) ca_days=-1 keeps_key=1 ;;
    mismatched) leaf_days=300 bundle=other-ca ;;
    self-blocking | conversion | aggregated) caller=$1 ;;
    *) usage ;;
  esac
  caller=${CALLER:-$caller}
  [ ! -d "$FILES" ] || die "$NAME is already deployed; remove it, or choose another name"
  mkdir -p "$FILES"
  cd "$FILES" || exit
  echo "$caller" >caller
  create_ca ca "$ca_days"
  [ "$bundle" = ca ] || create_ca "$bundle" "$ca_days"
  issue_serving_certificate "$leaf_days"

  {
    namespace_objects
    secret_object webhook-tls tls ca.crt
    [ -z "$keeps_key" ] || secret_object webhook-ca ca
    server_objects
  } | kube create -f - >/dev/null
  wait_for "the pods of $NAME are ready" 180 kube -n "$NAME" rollout status deployment/webhook
  if [ "$1" = stale-pod ]; then
    issue_serving_certificate 300
    secret_object webhook-tls tls ca.crt | kube replace -f - >/dev/null
  fi
  "${caller/-/_}_objects" "$(base64 -w0 "$bundle.crt")" | kube create -f - >/dev/null
  [ "$caller" != conversion ] || wait_for "a widget exists" 60 create_widget
  if [[ $1 = healthy || $1 = replaced-secret || $1 = expiring* ]]; then
    wait_for "requests to $NAME succeed" 90 "$HERE/webhooks.sh" request "$NAME"
  else
    wait_for "requests to $NAME fail" 90 fails_verification
  fi
  if [ "$1" = replaced-secret ]; then
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -addext subjectAltName=DNS:other.example \
      -keyout other.key -out other.crt 2>/dev/null
    secret_object webhook-tls other | kube replace -f - >/dev/null
  fi
}

fails_verification() {
  local output expected=x509
  [ "${FAILURE_POLICY:-}" != Ignore ] || expected='did not call'
  output=$("$HERE/webhooks.sh" request "$NAME" 2>&1)
  [[ $output = *"$expected"* ]] || fail "${output//$'\n'/ }"
}

create_widget() {
  printf '%s\n' --- "{apiVersion: $GROUP/v1, kind: Widget, metadata: {name: one, namespace: $NAME}}" | kube create -f -
}

# create_ca FILE DAYS_LEFT
create_ca() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$NAME-$1" -keyout "$1.key" -out "$1.crt" 2>/dev/null
  "$(tool_path)" redate cas $((EPOCHSECONDS - 400 * DAY)) $((EPOCHSECONDS + $2 * DAY)) "$1.crt" -- "$1.crt"
}

# issue_serving_certificate DAYS_LEFT: writes tls.crt, with a lifetime of one year, and tls.key.
issue_serving_certificate() {
  local not_after=$((EPOCHSECONDS + $1 * DAY))
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=webhook -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth \
    -addext "subjectAltName=DNS:webhook.$NAME,DNS:webhook.$NAME.svc" 2>/dev/null
  "$(tool_path)" redate leaves $((not_after - 365 * DAY)) "$not_after" ca.crt -- tls.crt
}

# send_requests SECONDS
send_requests() {
  local path body=''
  [ -d "$FILES" ] || die "$NAME is not deployed"
  case $(cat "$FILES/caller") in
    conversion) path=/apis/$GROUP/v1beta1/namespaces/$NAME/widgets/one ;;
    aggregated) path=/apis/$GROUP/v1/things/one ;;
    *)
      path="/api/v1/namespaces/$NAME-apps/pods?dryRun=All"
      body='{"metadata": {"name": "app"}, "spec": {"containers": [{"name": "main", "image": "app"}]}}'
      ;;
  esac
  exec_tool call "$WORK/kubeconfig" "$1" "$path" "$body"
}

# It does not wait for the namespaces, which remain while any aggregated API is unavailable.
remove() {
  kube delete --ignore-not-found --wait=false {validating,mutating}"webhookconfiguration/$NAME" "apiservice/v1.$GROUP" \
    "crd/widgets.$GROUP" "namespace/$NAME" "namespace/$NAME-apps" >/dev/null
  rm -rf "$FILES"
}
