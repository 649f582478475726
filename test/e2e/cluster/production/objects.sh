# shellcheck shell=bash
# The manifests of the production workloads. README.md says what each stands for.

WEB_ADDRESS=10.96.0.30

# member_pod GROUP SECRET FLAG...: prints the fields of a pod that runs `ha-tool member`. SECRET may be empty.
member_pod() {
  local uses_api=false
  [[ " ${*:3} " != *" -api "* ]] || uses_api=true
  echo "automountServiceAccountToken: $uses_api, volumes: [$EVENTS_VOLUME${2:+, {name: tls, secret: {secretName: $2\}\}}]," \
    "containers: [{$(member_container "$1" "${2:+{name: tls, mountPath: /tls\}}" "${@:3}")}]"
}

EVENTS_VOLUME='{name: events, hostPath: {path: /var/log/production, type: DirectoryOrCreate}}'

# member_container GROUP MOUNT FLAG...: a best-effort pod would get almost no CPU time on a busy machine.
member_container() {
  echo "name: $1, image: '$REGISTRY/tool:1', command: [/ha-tool, member, $1$(for flag in "${@:3}"; do printf ", '%s'" "$flag"; done)]," \
    "volumeMounts: [{name: events, mountPath: /events}${2:+, $2}], resources: {requests: {cpu: 50m}}," \
    "readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 3, timeoutSeconds: 5}"
}

# object API_VERSION KIND [NAMESPACE/]NAME [FIELDS]
object() {
  local namespace=
  [[ $3 != */* ]] || namespace=", namespace: ${3%/*}"
  printf -- '---\n{apiVersion: %s, kind: %s, metadata: {name: %s%s}, %s}\n' "$1" "$2" "${3#*/}" "$namespace" "${4:-}"
}

# workload KIND NAMESPACE/NAME POD_FIELDS [SPEC_FIELDS]
workload() {
  local labels="{app: ${2#*/}}"
  object apps/v1 "$1" "$2" "spec: {selector: {matchLabels: $labels}, template: {metadata: {labels: $labels}, spec: {$3}}, ${4:-}}"
}

budget() { object policy/v1 PodDisruptionBudget "prod/$1" "spec: {minAvailable: 2, selector: {matchLabels: {app: $1}}}"; }

# account NAMESPACE/NAME CLUSTER_ROLE
account() {
  object v1 ServiceAccount "$1"
  object rbac.authorization.k8s.io/v1 ClusterRoleBinding "rig-${1#*/}" \
    "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: $2}, subjects: [{kind: ServiceAccount, namespace: ${1%/*}, name: ${1#*/}}]"
}

volume_definition() {
  object apiextensions.k8s.io/v1 CustomResourceDefinition volumes.storage.rig.example \
    "spec: {group: storage.rig.example, scope: Namespaced, names: {plural: volumes, kind: Volume}, versions: [{name: v1, served: true,
      storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}"
}

# The volume is on one node, so that the scheduler would put a second pod next to the first.
ledger_objects() {
  local access="accessModes: [ReadWriteOnce], storageClassName: ''" node=m1
  [[ $NODES != *w1* ]] || node=w1
  object v1 PersistentVolume ledger "spec: {$access, capacity: {storage: 1Gi}, hostPath: {path: /var/lib/ledger, type: DirectoryOrCreate},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [$node]}]}]}}}"
  object v1 PersistentVolumeClaim prod/ledger "spec: {$access, volumeName: ledger, resources: {requests: {storage: 1Gi}}}"
  workload Deployment prod/ledger "volumes: [$EVENTS_VOLUME, {name: data, persistentVolumeClaim: {claimName: ledger}}],
    containers: [{$(member_container ledger '{name: data, mountPath: /data}' -api -startup 5s -drain 5s)}]"
}

production_workloads() {
  local number spread=", affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
    [{labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname}]}}"
  [ "$NODES" != m1 ] || spread=
  workload Deployment prod/web "$(member_pod web '')$spread" "replicas: 2"
  object v1 Service prod/web "spec: {clusterIP: $WEB_ADDRESS, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}"

  workload StatefulSet prod/db "$(member_pod db '' -api -startup 8s)" "replicas: 3, serviceName: db, podManagementPolicy: Parallel"
  budget db

  account prod/operator cluster-admin
  workload Deployment prod/operator "serviceAccountName: operator, containers: [{name: main, image: '$REGISTRY/tool:1',
    command: [/ha-tool, operator], resources: {requests: {cpu: 50m}}}]"
  for number in 1 2 3; do
    object storage.rig.example/v1 Volume "prod/volume-$number" "spec: {$(member_pod volume '' -api -startup 8s)}"
  done
  budget volume

  workload Deployment prod/queue "$(member_pod queue '' -api -drain 30s), terminationGracePeriodSeconds: 600"
  ledger_objects
  workload Deployment prod/meshed "volumes: [$EVENTS_VOLUME, {name: scratch, emptyDir: {medium: Memory}}],
    initContainers: [{$(member_container meshed '{name: scratch, mountPath: /tmp}' -api), restartPolicy: Always}],
    containers: [{name: main, image: '$REGISTRY/tool:1'}]"
  workload Deployment prod/policy "$(member_pod policy policy-tls -api -webhook)" "replicas: 2"
  object v1 Service prod/policy "spec: {selector: {app: policy}, ports: [{port: 443, targetPort: 8443}]}"

  workload DaemonSet kube-system/csi-fuse "$(member_pod csi-fuse '' -api)" "updateStrategy: {type: OnDelete}"
  workload Deployment kube-system/etcd-reader "$(member_pod etcd-reader etcd-reader -etcd "$(etcd_endpoints)")"
  account kube-system/deployer cluster-admin
  cat <<YAML
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata: {name: deployer, namespace: kube-system, annotations: {kubernetes.io/service-account.name: deployer}}
YAML
}

# policy_webhook CA_FILE
policy_webhook() {
  object admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration policy \
    "webhooks: [{name: policy.rig.example, admissionReviewVersions: [v1], sideEffects: None, failurePolicy: Fail,
      namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: prod}},
      rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}],
      clientConfig: {service: {name: policy, namespace: prod, path: /validate}, caBundle: $(base64 -w0 "$1")}}]"
}

# The names, the strategy, the anti-affinity and the delay at shutdown are those of kubeadm's add-on, whose Corefile needs a newer CoreDNS.
coredns_objects() {
  object rbac.authorization.k8s.io/v1 ClusterRole system:coredns \
    "rules: [{apiGroups: ['', discovery.k8s.io], resources: [endpoints, endpointslices, services, pods, namespaces], verbs: [list, watch]}]"
  account kube-system/coredns system:coredns
  object v1 ConfigMap kube-system/coredns \
    'data: {Corefile: ".:53 {\n errors\n health {\n lameduck 5s\n }\n ready\n kubernetes cluster.local\n}\n"}'
  workload Deployment kube-system/coredns "serviceAccountName: coredns, dnsPolicy: Default, priorityClassName: system-cluster-critical,
    affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100,
      podAffinityTerm: {labelSelector: {matchLabels: {app: coredns}}, topologyKey: kubernetes.io/hostname}}]}},
    tolerations: [{operator: Exists, effect: NoSchedule}], volumes: [{name: config, configMap: {name: coredns}}],
    containers: [{name: coredns, image: '$REGISTRY/coredns:1', command: [/coredns, -conf, /etc/coredns/Corefile],
      volumeMounts: [{name: config, mountPath: /etc/coredns}], resources: {requests: {cpu: 100m}},
      readinessProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 3, timeoutSeconds: 5}}]" \
    "replicas: 2, strategy: {rollingUpdate: {maxUnavailable: 1}}"
  object v1 Service kube-system/kube-dns \
    "spec: {clusterIP: $NAME_SERVER, selector: {app: coredns}, ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53}]}"
}
