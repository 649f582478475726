// The codes of all reasons, and their parameters. A code added here does not compile until report/catalog/reasons words it in
// both languages.

/** The reasons that have no parameters. */
export type FixedReasonCode =
  // DER, X.509 and CSRs
  | "content-truncated"
  | "truncated"
  | "der-length-truncated"
  | "der-length-indefinite"
  | "der-length-too-long"
  | "der-length-not-minimal"
  | "der-tag-too-high"
  | "der-end-of-contents"
  | "der-value-overflow"
  | "der-trailing-bytes"
  | "der-too-deep"
  | "der-integer-empty"
  | "der-integer-not-minimal"
  | "der-integer-out-of-range"
  | "der-boolean-invalid"
  | "oid-not-minimal"
  | "oid-arc-too-large"
  | "oid-truncated"
  | "bit-string-empty"
  | "bit-string-padding"
  | "attribute-not-sequence"
  | "attribute-incomplete"
  | "attribute-extra-fields"
  | "rdn-empty"
  | "version-unknown"
  | "extension-extra-fields"
  | "extension-list-repeated"
  | "public-key-extra-fields"
  | "signature-algorithms-differ"
  | "validity-incomplete"
  | "certificate-structure-invalid"
  | "certificate-too-short"
  | "version-missing"
  | "extension-value-missing"
  | "extension-type-missing"
  | "extensions-missing"
  | "key-algorithm-missing"
  | "public-key-missing"
  | "signature-algorithm-missing"
  | "rsa-modulus-missing"
  | "public-key-structure-invalid"
  | "public-key-algorithm-missing"
  | "time-not-digits"
  | "time-zone-out-of-range"
  | "time-zone-missing"
  | "time-type-invalid"
  | "time-length-invalid"
  | "time-out-of-range"
  | "san-not-ascii"
  | "ip-length-invalid"
  | "basic-constraints-extra-fields"
  | "csr-signature-invalid"
  | "csr-too-large"
  | "csr-structure-invalid"
  | "csr-too-short"
  | "csr-attribute-incomplete"
  | "csr-extensions-repeated"
  | "csr-extensions-invalid"
  // Keys and PEM
  | "private-key-structure-invalid"
  | "no-private-key"
  | "no-public-key"
  | "no-pem-certificate"
  | "no-pem-block"
  | "base64-twice"
  | "key-pair-inconsistent"
  | "rsa-modulus-inconsistent"
  | "der-instead-of-pem"
  | "byte-order-mark"
  | "bad-base64"
  | "label-differs"
  | "nested-begin"
  | "key-unsupported"
  | "key-encrypted"
  // Issuing
  | "serial-too-large"
  | "serial-is-zero"
  | "validity-empty"
  | "version-1-with-extensions"
  | "signature-invalid"
  | "old-extension-repeated"
  | "issuer-not-ca"
  | "issuer-cannot-sign"
  | "issuer-key-mismatch"
  | "ca-not-self-signed"
  | "old-serial-negative"
  // YAML syntax
  | "too-large"
  | "too-deep"
  | "too-many-tokens"
  | "too-many-nodes"
  | "unknown-anchor"
  | "tag-not-supported"
  | "key-not-text"
  | "duplicate-key"
  | "merge-not-a-map"
  | "unreadable"
  | "not-utf-8"
  | "alias-props"
  | "bad-alias"
  | "bad-directive"
  | "bad-dq-escape"
  | "bad-indent"
  | "bad-prop-order"
  | "bad-scalar-start"
  | "block-as-implicit-key"
  | "block-in-flow"
  | "impossible"
  | "key-over-1024-chars"
  | "missing-char"
  | "multiline-implicit-key"
  | "multiple-anchors"
  | "multiple-docs"
  | "multiple-tags"
  | "non-string-key"
  | "resource-exhaustion"
  | "tab-as-indent"
  | "tag-resolve-failed"
  | "unexpected-token"
  | "bad-collection-type"
  | "markdown-fence"
  | "full-width-colon"
  | "non-ascii-space"
  | "no-space-after-colon"
  // Input, kubeconfigs, manifests and systemd units
  | "password-too-long"
  | "utf-16"
  | "empty"
  | "several-documents"
  | "kind-not-config"
  | "not-base64"
  | "whole-document"
  | "no-kubelet-configuration"
  | "no-pod-manifest"
  | "pod-name-missing"
  | "containers-empty"
  | "exec-start-missing"
  | "exec-start-repeated"
  | "edit-breaks-kubeconfig"
  | "edit-changes-other-fields"
  // Plans and journals
  | "not-json-object"
  | "plan-format-unsupported"
  | "format-unknown"
  | "digest-mismatch"
  | "step-id-repeated"
  | "step-unsupported"
  | "guard-missing"
  | "content-differs-from-plan"
  | "content-not-in-memory"
  | "plan-is-rotation-stage"
  | "path-not-normalized"
  | "plan-differs-from-journal"
  | "checksum-mismatch"
  | "journals-diverge"
  // Why a certificate is not renewed
  | "is-ca-certificate"
  | "extension-repeated"
  | "key-algorithm-unsupported"
  | "key-not-found"
  | "key-corrupt"
  | "original-not-found"
  | "ca-unknown"
  | "not-ca-certificate"
  | "ca-subject-differs"
  | "cannot-sign"
  | "not-key-of-certificate"
  | "missing"
  | "broken"
  // Steps and verification
  | "no-key-to-replace"
  | "nothing-issued"
  | "no-key-to-reuse"
  | "reused-key-mismatch"
  | "original-key-mismatch"
  | "original-missing"
  | "original-key-not-embedded"
  | "no-existing-content"
  | "staged-file-not-journalled"
  | "nothing-staged"
  | "object-not-read"
  | "new-certificate-not-stored"
  | "copies-differ"
  | "key-not-stored"
  | "key-mismatch"
  | "original-differs-from-plan"
  | "no-copy-found"
  | "copy-differs"
  | "copy-key-mismatch"
  | "not-issued-certificate"
  | "not-signed-by-ca"
  | "outlives-ca"
  | "subject-changed"
  | "subject-differs-from-plan"
  | "kubeconfig-distrusts-ca"
  | "extended-key-usage-changed"
  | "object-missing"
  // Certificates from an external CA
  | "signed-differs-from-plan"
  | "signed-key-mismatch"
  | "signed-expired"
  | "signed-not-yet-valid"
  | "csr-key-missing"
  | "copy-chain-incomplete"
  | "csr-key-not-in-plan"
  | "no-certificate"
  | "not-pem-or-der"
  | "created-by-other-process"
  | "pkcs7-pem"
  | "pkcs7-der"
  | "no-path"
  | "expired"
  | "not-yet-valid"
  | "not-a-ca"
  | "path-length"
  | "name-constraints-unchecked"
  | "unhandled-critical-extension"
  // Files and collected facts
  | "no-such-file"
  | "path-unusable"
  | "not-a-directory"
  | "vanished"
  | "no-yaml-files"
  | "not-a-lab"
  | "only-in-container"
  | "path-needs-process"
  | "not-collected"
  | "json-kubeconfig-not-collected"
  | "openssl-failed"
  | "openssl-missing"
  | "fifo"
  | "directory"
  | "socket"
  | "character-device"
  | "block-device"
  // Kinds of values, their expected formats, and usage
  | "value-address"
  | "expect-address"
  | "value-name-attribute"
  | "expect-name-attribute"
  | "value-key-algorithm"
  | "value-time"
  | "expect-time"
  | "value-oid"
  | "expect-oid"
  | "value-email"
  | "value-dns-name"
  | "value-uri"
  | "expect-ascii"
  | "value-ip-address"
  | "expect-ip-address"
  | "expect-address-change"
  | "expect-endpoint-change"
  | "address-change-missing"
  | "value-path"
  | "expect-absolute-path"
  | "value-failpoint"
  | "expect-failpoint"
  | "value-temporary-name"
  | "expect-temporary-name"
  | "value-duration"
  | "expect-duration"
  | "expect-time-range"
  | "value-date"
  | "expect-date"
  | "expect-name-value"
  | "expect-name-address"
  | "expect-unique-names"
  | "expect-positive"
  | "expect-node-count"
  | "expect-worker-count"
  | "expect-runtime"
  | "expect-process-command"
  | "process-flag-needs-probe"
  | "signed-excludes-selection"
  | "recipient-needs-backup"
  | "backup-needs-recipient"
  | "jdbc-url-missing"
  | "jdbc-hosts-invalid"
  | "jdbc-tls-mode-unknown"
  | "jdbc-ca-missing"
  | "mysql-needs-tls"
  | "impersonation-needs-user"
  | "impersonation-name-invalid"
  | "etcd-snapshot-needs-root"
  | "needs-running-node"
  | "encryption-unavailable"
  | "expect-san"
  | "expect-ca-name"
  | "expect-number"
  | "expect-empty-directory"
  | "expect-shorter-path"
  | "expect-fraction"
  | "expect-host-port"
  | "expect-network"
  | "expect-lab-prerequisites"
  | "flag-ipv6"
  | "value-options"
  | "expect-hosts-flag"
  | "expect-like-flag"
  | "expect-no-like-flag"
  | "expect-facts-per-node"
  | "absent"
  // Workloads and copies in the Kubernetes API
  | "rollout-not-started"
  | "workload-gone"
  | "old-pod-terminating"
  | "empty-dir-added"
  | "expect-copies-mode"
  | "changed-during-run"
  | "no-pods"
  | "no-api-server"
  | "files-only"
  | "not-found"
  | "credentials-not-embedded"
  | "copies-need-control-plane"
  | "expect-object-name"
  | "expect-workload-name"
  | "restart-loses-data"
  | "key-signs-tokens"
  | "token-signer-certificate-missing"
  | "expect-label-selector"
  | "certificate-unparsable"
  | "pods-not-probed"
  | "not-api-server"
  | "pod-port-missing"
  | "pod-not-running"
  | "namespace-missing"
  // Hosts and servers
  | "timed-out"
  | "connection-refused"
  | "socket-inaccessible"
  | "no-such-host"
  | "no-route"
  | "connection-timed-out"
  | "connection-closed"
  | "not-http2"
  | "not-tls"
  | "not-grpc"
  | "server-certificate-expired"
  | "server-name-mismatch"
  | "server-untrusted"
  | "ssh-forwarding-disabled"
  | "server-key-mismatch"
  | "client-certificate-rejected"
  | "client-pair-unusable"
  | "ssh-configuration-invalid"
  | "ssh-negotiation-failed"
  | "password-required"
  | "password-incorrect"
  | "shell-not-allowed"
  | "terminal-required"
  | "not-installed"
  | "program-failed"
  | "snapshot-too-short"
  | "snapshot-checksum-mismatch"
  | "not-etcd-database"
  | "read-back-differs"
  | "ssh-missing"
  | "host-key-unknown"
  | "host-key-changed"
  | "ssh-login-failed"
  | "programs-missing"
  | "files-of-other-node"
  | "not-a-node"
  | "other-distribution"
  | "error-without-message"
  | "etcd-request-unsupported"
  | "key-is-encrypted"
  | "key-type-unsupported"
  | "interrupted"
  // Listener probes of a key rotation
  | "private-key-unavailable"
  | "ca-not-valid-now"
  | "process-not-running"
  | "listener-grpc-only"
  | "no-tls-listener"
  | "credential-not-checked"
  | "listener-restricts-names"
  | "refusal-inconclusive"
  | "inferred-from-handshake"
  | "token-review-unavailable"
  // Repairs
  | "field-invalid"
  | "field-not-writable"
  | "unverified-pods-forbidden"
  | "no-room-for-new-pods"
  | "pods-not-endpoints"
  // The Kubernetes API during a key rotation
  | "keeps-changing"
  | "not-signed-by-controller"
  | "trust-not-published"
  | "trusted-ca-not-added"
  | "removed-ca-returns"
  | "no-admin-kubeconfig"
  // Profiles, settings and local files
  | "extends-not-id"
  | "lock-record-invalid"
  | "special-file"
  | "not-json"
  | "archive-read-failed"
  // Databases and Secrets
  | "database-not-probed"
  | "value-null"
  | "staged-value-missing"
  | "staged-value-changed"
  // etcd snapshots
  | "etcd-endpoint-unknown"
  | "cold-copy-failed"
  | "cold-copy-interrupted"
  | "etcd-still-writing"
  | "data-truncated"
  | "bbolt-magic-missing"
  | "bbolt-checksum-mismatch"
  // Connections and gRPC
  | "probe-interrupted"
  | "connect-timed-out"
  | "peer-certificate-missing"
  | "peer-certificate-unparsable"
  | "pod-not-found"
  | "port-forward-response-invalid"
  | "grpc-several-messages"
  | "no-message"
  | "grpc-status-missing"
  | "grpc-message-truncated"
  | "grpc-message-compressed"
  | "protobuf-field-out-of-range"
  | "protobuf-wire-type-unknown"
  | "protobuf-varint-too-long"
  // Commands and remote shells
  | "no-answer"
  | "output-truncated"
  | "output-not-json"
  | "host-closed"
  | "shell-not-started"
  | "shell-exited"
  | "script-not-terminated"
  // Restarts and their verification
  | "runtime-socket-missing"
  | "runtime-not-installed"
  | "cri-unsupported"
  | "restart-script-not-started"
  | "process-still-running"
  | "stop-command-ineffective"
  | "process-survived-kill"
  | "process-launch-unknown"
  | "no-new-process"
  | "component-not-running"
  | "node-not-ready";

/** The parameters of the other reasons. `Nested` is the type of a reason inside another one. */
export interface ReasonParamsByCode<Nested> {
  // DER, X.509 and CSRs
  "der-tag-unexpected": { readonly found: string; readonly expected: string };
  "at-byte": { readonly cause: Nested; readonly offset: number };
  "certificate-at-line": { readonly line: number; readonly cause: Nested };
  // Keys and PEM
  "key-parse-failed": { readonly cause: Nested };
  "key-decrypt-failed": { readonly cause: Nested };
  "other-pem-label": { readonly label: string };
  "byte-count": { readonly bytes: number };
  "at-line": { readonly cause: Nested; readonly line: number };
  // Input, kubeconfigs, manifests and systemd units
  "not-a-list": { readonly field: string };
  "name-missing": { readonly field: string };
  "name-repeated": { readonly field: string; readonly name: string };
  "data-not-base64": { readonly entry: string; readonly field: string };
  "not-a-string": { readonly field: string };
  "not-a-mapping": { readonly field: Nested };
  "not-a-boolean": { readonly field: string };
  "volume-unknown": { readonly name: string };
  "port-missing": { readonly field: string };
  "command-missing": { readonly field: string };
  "image-missing": { readonly field: string };
  "unit-has-own-root": { readonly root: string };
  "unit-not-etcd": { readonly program: string };
  "file-missing": { readonly path: string };
  "file-unreadable": { readonly path: string; readonly cause: Nested };
  "setting-unpaired": { readonly missing: string; readonly present: string };
  "systemd-value-unresolved": { readonly field: string; readonly value: string };
  "user-unknown": { readonly name: string };
  "cluster-unknown": { readonly name: string };
  "data-uses-alias": { readonly field: string };
  "data-in-file": { readonly field: string };
  "data-not-set": { readonly field: string };
  "edit-ineffective": { readonly field: string };
  // Plans and journals
  "size-limit-exceeded": { readonly bytes: number };
  "field-missing": { readonly field: string };
  "issue-step-missing": { readonly name: string };
  "swap-lacks-step": { readonly kind: string };
  "removal-lacks-step": { readonly kind: string };
  "decision-lacks-step": { readonly kind: string };
  "plan-for-other-root": { readonly planned: string; readonly actual: string };
  "plan-for-other-cluster": { readonly planned: string; readonly actual: string };
  "node-unknown": { readonly node: string };
  "processes-inaccessible": { readonly node: string };
  "plan-needs-cluster-file": { readonly cluster: string };
  // Why a certificate is not renewed
  "certificate-of-other": { readonly owner: string };
  "key-unreadable": { readonly path: string; readonly cause: Nested };
  "key-link-dangling": { readonly path: string; readonly target: string };
  "file-contains": { readonly path: string; readonly content: Nested };
  "files-not-replaceable": { readonly cause: Nested };
  "original-unreadable": { readonly name: string };
  "ca-key-state": { readonly name: string; readonly state: Nested };
  "key-shared": { readonly name: string };
  // Steps and verification
  "ca-certificate-gone": { readonly name: string; readonly serial: string };
  "no-certificate-at": { readonly position: number };
  "user-certificate-not-embedded": { readonly name: string };
  "not-read": { readonly name: string };
  "not-created": { readonly name: string };
  "does-not-exist": { readonly name: string };
  "run-exists": { readonly run: string };
  "san-lost": { readonly names: string };
  "invalid-under-new-ca": { readonly name: string };
  "new-certificate-missing": { readonly name: string };
  // Certificates from an external CA
  "ca-verification-failed": { readonly cause: Nested };
  "input-truncated": { readonly cause: Nested };
  "too-many-certificates": { readonly limit: number };
  "too-many-files": { readonly limit: number };
  "archive-not-extracted": { readonly format: string };
  "flag-requires": { readonly flag: string; readonly required: string };
  // Files and collected facts
  "not-regular-file": { readonly type: Nested };
  "link-outside-root": { readonly target: string };
  "link-dangling": { readonly target: string };
  "is-link": { readonly target: string };
  "wrong-owner": { readonly uid: string };
  "wrong-mode": { readonly mode: string };
  "unrelated-files": { readonly names: string };
  "root-outside-lab": { readonly root: string };
  immutable: { readonly name: string };
  // Kinds of values, their expected formats, and usage
  "expect-key-algorithm": { readonly others: string };
  "expect-node-address": { readonly address: string };
  "expect-process": { readonly known: string };
  "flags-exclusive": { readonly first: string; readonly second: string };
  "database-ca-unreadable": { readonly path: string; readonly cause: Nested };
  "database-tls-failed": { readonly cause: Nested };
  "no-response": { readonly request: string; readonly cause: Nested };
  "unexpected-response": { readonly request: string; readonly response: string };
  "no-client-accepted": { readonly request: string; readonly status: number };
  "expect-https-url": { readonly example: string };
  "expect-integer": { readonly min: number; readonly max: number };
  "contains-mount": { readonly path: string };
  "other-error": { readonly cause: Nested };
  // Workloads and copies in the Kubernetes API
  "pods-updated": { readonly count: number; readonly total: number };
  "pods-ready": { readonly count: number; readonly total: number };
  "old-pods-running": { readonly count: number };
  "pod-not-terminated": { readonly pod: string };
  "sidecars-not-restarted": { readonly pod: string };
  "eviction-blocked": { readonly pod: string };
  "pod-left-running": { readonly pod: string };
  "containers-not-restarted": { readonly pod: string };
  // Repairs
  "secret-key-unusable": { readonly secret: string; readonly key: string };
  "object-changed": { readonly name: string };
  "restart-failed": { readonly name: string; readonly cause: Nested };
  "pod-list-failed": { readonly cause: Nested };
  "pod-serves-other-certificate": { readonly pod: string };
  "no-ready-pod": { readonly backend: string };
  "caller-rejects-pod": { readonly caller: string; readonly pod: string; readonly cause: Nested };
  "test-request-failed": { readonly caller: string; readonly cause: Nested };
  "pod-handshake-failed": { readonly pod: string; readonly cause: Nested };
  "unverified-pod-not-probed": { readonly pod: string; readonly cause: Nested };
  "unverified-not-reached": { readonly backend: string };
  "csr-review-failed": { readonly name: string };
  "address-gone": { readonly name: string };
  "address-still-reported": { readonly node: string; readonly name: string };
  "serving-certificate-awaited": { readonly node: string };
  "volume-stale": { readonly node: string; readonly name: string };
  "csr-names-refused": { readonly name: string; readonly names: string };
  "csr-not-signed": { readonly name: string };
  "csr-denied": { readonly name: string };
  // Profiles, settings and local files
  "parent-profile-unknown": { readonly id: string };
  "profile-inheritance-cycle": { readonly id: string };
  "parameter-unknown": { readonly parameter: string; readonly text: string };
  "parameter-cycle": { readonly text: string };
  "setting-requires-flag": { readonly setting: string; readonly flag: string };
  "path-missing": { readonly path: string };
  // Databases and Secrets
  "column-missing": { readonly column: string };
  "column-too-short": { readonly column: string; readonly limit: number; readonly length: number };
  "row-key-ambiguous": { readonly count: number };
  "row-count-unexpected": { readonly count: number };
  "list-forbidden": { readonly kind: string };
  "patch-forbidden": { readonly name: string };
  "object-too-large": { readonly name: string };
  // etcd snapshots
  "files-missing-in": { readonly files: string; readonly directory: string };
  "value-differs": { readonly found: string; readonly expected: string };
  "size-differs": { readonly found: number; readonly expected: string };
  "bbolt-version-unsupported": { readonly version: number };
  "bbolt-page-size-invalid": { readonly bytes: number };
  // Connections and gRPC
  "grpc-message-too-large": { readonly bytes: number; readonly limit: number };
  "grpc-stream-reset": { readonly code: number };
  // Commands and remote shells
  "exit-code": { readonly code: string };
  "output-too-large": { readonly bytes: number };
  "command-timed-out": { readonly seconds: number };
  "login-timed-out": { readonly seconds: number };
  // Restarts and their verification
  "restart-script-exited": { readonly state: string; readonly path: string };
  "manifest-not-restored": { readonly manifest: string };
  "manifest-not-moved": { readonly manifest: string; readonly backup: string };
  "manifest-differs": { readonly manifest: string; readonly backup: string };
  "manifest-recreated": { readonly manifest: string; readonly backup: string };
  "manifest-containers-remain": { readonly manifest: string };
  "manifest-restart-timed-out": { readonly manifest: string };
  "container-still-listed": { readonly seconds: number };
  "process-launch-unreadable": { readonly cause: Nested };
  "no-leader": { readonly time: string; readonly holder: string };
  "served-serial-differs": { readonly served: string; readonly expected: string };
  "served-differs-from-file": { readonly served: string };
  "served-certificate-expired": { readonly time: string };
  "health-status-unexpected": { readonly status: number };
  // Punctuation that joins two values
  "with-subject": { readonly subject: string; readonly cause: Nested };
  "with-cause": { readonly summary: Nested; readonly cause: Nested };
  "with-detail": { readonly summary: Nested; readonly detail: Nested };
  both: { readonly first: Nested; readonly second: Nested };
}

export type ReasonCode = FixedReasonCode | keyof ReasonParamsByCode<unknown>;
