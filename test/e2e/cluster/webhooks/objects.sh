# shellcheck shell=bash
# The manifests of webhooks.sh. Each function prints YAML documents for the scenario NAME.

namespace_objects() {
  cat <<YAML
---
{apiVersion: v1, kind: Namespace, metadata: {name: $NAME, labels: {scenario: $NAME, role: server}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: $NAME-apps, labels: {scenario: $NAME, role: apps}}}
YAML
}

# secret_object SECRET PAIR [CA_FILE]: stores PAIR.crt and PAIR.key.
secret_object() {
  cat <<YAML
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata: {name: $1, namespace: $NAME, labels: {scenario: $NAME}}
data:
  tls.crt: $(base64 -w0 "$2.crt")
  tls.key: $(base64 -w0 "$2.key")
  ${3:+ca.crt: $(base64 -w0 "$3")}
YAML
}

server_objects() {
  cat <<YAML
---
apiVersion: v1
kind: Service
metadata: {name: webhook, namespace: $NAME, labels: {scenario: $NAME}}
spec: {selector: {app: webhook}, ports: [{port: 443, targetPort: https}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: webhook, namespace: $NAME, labels: {scenario: $NAME}}
spec:
  replicas: ${REPLICAS:-1}
  selector: {matchLabels: {app: webhook}}
  template:
    metadata: {labels: {app: webhook}}
    spec:
      containers:
        - name: main
          image: $REGISTRY/tool:1
          command: [/ha-tool, webhook, /tls${RELOAD:+, -reload}]
          ports: [{name: https, containerPort: 8443}]
          resources: {requests: {cpu: 50m}} # a best-effort pod gets almost no CPU time on a busy machine
          readinessProbe: {httpGet: {scheme: HTTPS, port: https, path: /healthz}, periodSeconds: 5, timeoutSeconds: 5}
          volumeMounts: [{name: tls, mountPath: /tls, readOnly: true}]
      volumes: [{name: tls, secret: {secretName: webhook-tls}}]
YAML
}

# The remaining functions print the callers of the server. Their argument is the caBundle.

admission_objects() { webhook_configurations "$1" "{scenario: $NAME, role: apps}" pods; }

self_blocking_objects() { webhook_configurations "$1" "{scenario: $NAME}" "pods, secrets"; }

# webhook_configurations CA_BUNDLE NAMESPACE_LABELS RESOURCES
webhook_configurations() {
  local kind
  for kind in Validating:validate Mutating:mutate; do
    cat <<YAML
---
apiVersion: admissionregistration.k8s.io/v1
kind: ${kind%:*}WebhookConfiguration
metadata: {name: $NAME, labels: {scenario: $NAME}}
webhooks:
  - name: ${kind#*:}.$GROUP
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: ${FAILURE_POLICY:-Fail}
    namespaceSelector: {matchLabels: $2}
    rules: [{operations: [CREATE, UPDATE], apiGroups: [""], apiVersions: [v1], resources: [$3]}]
    clientConfig: {caBundle: $1, service: {namespace: $NAME, name: webhook, path: /${kind#*:}}}
YAML
  done
}

# The stored version is also the preferred one, so that the garbage collector works for the other scenarios.
conversion_objects() {
  cat <<YAML
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.$GROUP, labels: {scenario: $NAME}}
spec:
  group: $GROUP
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
    - {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: {caBundle: $1, service: {namespace: $NAME, name: webhook, path: /convert}}
YAML
}

aggregated_objects() {
  cat <<YAML
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.$GROUP, labels: {scenario: $NAME}}
spec:
  group: $GROUP
  version: v1
  groupPriorityMinimum: 100
  versionPriority: 100
  caBundle: $1
  service: {namespace: $NAME, name: webhook}
YAML
}
