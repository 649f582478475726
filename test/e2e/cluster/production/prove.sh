# shellcheck shell=bash
# Checks of the production workloads, for `prove`. They judge the time since the last `mark`.

API_CLIENTS="prod/db prod/volume prod/queue prod/ledger prod/meshed prod/policy kube-system/csi-fuse"

# After a boot, the traffic starts before kube-proxy has written its rules. The kernel tracks those connections as untranslated for
# 120 s, so a later request that reuses one of their source ports bypasses the Service and goes to the default gateway.
forget_untranslated_connections() {
  local output
  output=$(on m1 conntrack -D -p tcp --orig-dst "$WEB_ADDRESS" --reply-src "$WEB_ADDRESS" 2>&1) ||
    [[ $output = *" 0 flow entries"* ]] || die "$output"
}

mark_production() {
  forget_untranslated_connections
  date +%s%3N >"$WORK/base/since"
  kube -n kube-system get secret deployer -o jsonpath='{.data.token}' | base64 -d >"$WORK/base/outside-token"
}

prove_production() {
  local app
  check "every production pod is ready" retry 60 production_pods_are_ready
  check "the web pods were not restarted" is_undisturbed web
  check "the storage plugin was not restarted" is_undisturbed csi-fuse
  if [ -f "$WORK/base/rebooted" ]; then
    check "the other workloads have started only once since the power cut" each "db volume queue ledger meshed policy etcd-reader" is_undisturbed
  else
    check "no request to the web Service failed" traffic_never_failed web-traffic
    check "no DNS query failed" traffic_never_failed dns-traffic
    for app in db volume; do check "two of three $app pods were always ready" stayed_at_least "$app" 2; done
    check "one webhook pod was always ready" stayed_at_least policy 1
  fi
  check "the ledger's volume never had two writers" ledger_had_one_writer
  check "the ledger has its own update strategy" ledger_has_own_strategy
  check "the queue had time to drain" retry 35 queue_has_drained
  check "every API server reaches the webhook" each "$CONTROL" webhook_admits_pod
  for app in $API_CLIENTS; do check "$app reaches the API" pods_reach_server "$app"; done
  check "the etcd client reaches etcd" pods_reach_server kube-system/etcd-reader
  check "the token that is used outside the cluster works" accepts_token m1 "$(cat "$WORK/base/outside-token")"
  check "a pod resolves a new Service through CoreDNS" new_service_resolves
}

production_is_healthy() {
  production_pods_are_ready && each "$CONTROL" webhook_admits_pod && each "web-traffic dns-traffic" traffic_succeeds
}

production_pods_are_ready() {
  local pods
  pods=$(kube -n prod get pods --no-headers) || return 1
  [ "$(wc -l <<<"$pods")" = 14 ] || fail "prod has $(wc -l <<<"$pods") pods instead of 14" || return 1
  ! grep -vE ' ([12])/\1 +Running ' <<<"$pods" && system_pods_are_ready 0
}

webhook_admits_pod() { kube_at "$1" -n prod run probe --image "$REGISTRY/tool:1" --dry-run=server >/dev/null; }

# pods_reach_server NAMESPACE/APP: asks every pod to send requests now.
pods_reach_server() {
  local pod response
  for pod in $(kube -n "${1%/*}" get pods -l "app=${1#*/}" -o name | grep . || echo none); do
    response=$(kube get --raw "/api/v1/namespaces/${1%/*}/pods/${pod##*/}:8080/proxy/try") && [ "$response" = ok ] ||
      fail "$pod: $response" || return 1
  done
}

new_service_resolves() {
  local address status=0
  address=$(kube -n prod create service clusterip "$PROBE" --tcp 80 -o jsonpath='{.spec.clusterIP}') || return 1
  retry 15 resolves_to "$PROBE" "$address" || status=1
  kube -n prod delete service "$PROBE" >/dev/null
  return $status
}

resolves_to() { kube -n prod exec deploy/web -- /ha-tool resolve "$1" | grep -F "[$2]"; }

# ---- The event log: lines of the form MILLISECONDS GROUP POD@START EVENT

all_events() { cat "$WORK"/[mw]?/var/log/production/log | grep -aE "^[0-9]+ $1 " | sort -s -n -k1,1; }
events_since_mark() { all_events "$1" | awk -v since="$(cat "$WORK/base/since")" '$1 > since'; }

traffic_succeeds() { tail -n 50 "$WORK/m1/var/log/production/log" | grep -a " $1 " | tail -n 1 | grep ' ok$'; }

traffic_never_failed() {
  events_since_mark "$1" | awk -v now="$(date +%s%3N)" '
    $4 == "failed" && !failed++ { first = $0 }
    { last = $1 }
    END {
      if (failed) print failed " of " NR " failed, first: " first; else if (now - last > 10000) print "the traffic has stopped"; else exit 0
      exit 1
    }'
}

# After a power cut, each pod may start once.
is_undisturbed() {
  local allowed=0
  [ ! -f "$WORK/base/rebooted" ] || allowed=1
  ! events_since_mark "$1" | awk -v allowed=$allowed -F '[ @]' '$5 == "stopping" || ($5 == "started" && ++starts[$3] > allowed) {print $3, $5}' | grep .
}

# stayed_at_least GROUP COUNT: a process counts from "ready" to "stopping". One that was killed counts until its pod starts another.
stayed_at_least() {
  all_events "$1" | awk -v floor="$2" -v since="$(cat "$WORK/base/since")" -F '[ @]' '
    { if ($5 == "ready") up[$3] = $4; else if ($5 == "started" || up[$3] == $4) delete up[$3] }
    { count = 0; for (pod in up) if (up[pod] != "") count++ }
    $1 > since && count < floor { exit }
    END { print "only " count " were ready"; exit count < floor }'
}

queue_has_drained() {
  ! events_since_mark queue | awk '$4 == "stopping" {open[$3]} $4 == "stopped" {delete open[$3]} END {for (id in open) print id " was killed while it drained"}' | grep .
}

# A process counts from "started" to "stopped". Before the mark, the rig itself kills pods, so only the last one to start counts.
ledger_had_one_writer() {
  all_events ledger | awk -v since="$(cat "$WORK/base/since")" -F '[ @]' '
    $5 == "started" && $1 <= since { split("", up) }
    $5 == "started" { for (pod in up) if (pod != $3) { print $3 " started while " pod " was running"; failed = 1 }; up[$3] }
    $5 == "stopped" { delete up[$3] }
    END { if (!NR) print "the ledger has recorded no event"; exit failed || !NR }'
}

ledger_has_own_strategy() {
  local strategy
  strategy=$(kube -n prod get deployment ledger -o jsonpath='{.spec.strategy.type}{.metadata.annotations.perennial/rolling-update}') || return 1
  [ "$strategy" = RollingUpdate ] || fail "it has $strategy"
}
