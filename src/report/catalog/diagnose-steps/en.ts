// English: the next steps of `diagnose`.
import type { DiagnosisStep, OtherFault } from "../../../core/model/checks/diagnosis.ts";

export type StepNotes = {
  readonly [C in DiagnosisStep["code"]]: (step: Extract<DiagnosisStep, { readonly code: C }>) => string;
};

/** English: what the command shows, and how to fix the problem. */
const faultNotesEn: Readonly<Record<OtherFault, string>> = {
  "etcd-full":
    "on a control-plane node: compacts and defragments etcd, and allows writes again. If the database fills up again soon, find the source of the writes or raise --quota-backend-bytes",
  "disk-full": "shows which disk is full. After you free up space, the processes restart automatically",
  evicted: "shows disk usage. After you free up space, the kubelet restarts the evicted pod",
  swap: "shows the active swap devices. Disable swap with swapoff -a and in /etc/fstab, then start the kubelet",
  "cgroup-driver":
    "shows the kubelet's cgroup driver. Set the driver to systemd in both the kubelet and the container runtime, then restart the runtime and the kubelet",
  "too-many-files": "shows the kernel limits. Raise fs.inotify.max_user_instances and restart the kubelet",
  "runtime-down": "shows the container runtime and its status; restart the runtime, then the kubelet",
  "etcd-damaged":
    "shows etcd's remaining data files. If the other members are healthy, remove this member and add it again with an empty data directory. Otherwise, restore the latest snapshot",
  "member-removed":
    "on a healthy control-plane node: lists the current etcd members. Then move the removed member's old data directory away and add the member again",
  "webhook-silent":
    "lists the webhooks and their Services; the webhook's pod must be running before other objects can be created",
  "admin-unbound":
    "on the first control-plane node: restores the permissions of the kubernetes-admin user's group, as kubeadm does",
  "out-of-memory":
    "shows the available memory. After you stop the process that exhausts the memory, the control plane restarts automatically",
  "handshake-timeout":
    "on the client's host: shows each interface's MTU. The pod network's MTU must leave room for encapsulation headers. If the MTU is correct, check proxies and the server's load",
};

const scopeNotes = {
  shared: ". Every control-plane node needs the name: without a cluster file, repeat this on each one",
  "control-plane": ". The command covers all control-plane nodes, because each one needs the name",
  worker:
    ". A worker has no CA key, so run this with a cluster file that lists the worker, for example on a control-plane node",
};

export const stepNotesEn: StepNotes = {
  none: () => "Nothing to do, based on what was read.",
  renew: ({ slots, sans, scope, renewal }) =>
    sans.length > 0
      ? `reissues the certificate with ${sans.join(", ")} added, after you confirm the plan${scope === undefined ? "" : scopeNotes[scope]}`
      : (renewal?.slots ?? slots).length > 0
        ? "reissues the named certificates after you confirm the plan"
        : "renews all expired or expiring certificates after you confirm the plan",
  recreate: ({ authority }) =>
    `after you confirm, restores CA ${authority} from a backup or creates a new CA, and renews certificates that are due. If another control-plane node has the CA, copy it instead`,
  replace: ({ repair }) =>
    `repairs ${repair.repairs.map(({ file }) => file.path).join(", ")}, and keeps each old file as FILE.damaged; ${repair.renewal === undefined ? "then shows the remaining steps" : "then shows the renewal plan for confirmation"}`,
  request: () =>
    "writes CSRs to ./requests for the external CA to sign, because the CA's key is not on this node",
  init: ({ members }) =>
    `${members === null ? "other control-plane nodes probably have to be renewed too" : `etcd has ${members} members, which must be recovered together`}. This command writes the node list to a cluster file, if there is none, and shows the next step`,
  run: () =>
    "a Perennial run is unfinished or still running on this node. This command shows the run and how to continue",
  "as-root": () => "run as root, because the current user is not allowed to read some files",
  authority: ({ members }) =>
    `a CA has expired or expires soon. After you confirm the plan, this command renews the CA with its existing key, and renews the expired or expiring certificates that the CA signed${members === undefined ? "" : ` on all ${members} etcd members, which must be recovered together`}`,
  find: ({ path }) =>
    `${path} is missing and must not be regenerated. This command searches this node for a copy. Other control-plane nodes and backups also have the file`,
  check: () => "checks this node's certificates and suggests fixes",
  "check-there": () => "on a control-plane node: checks its certificates and suggests fixes",
  "other-host": ({ host }) =>
    host === null
      ? "on each control-plane node other than this one: checks its certificates and logs"
      : `on ${host}, if it is one of your nodes: checks its certificates and logs. Pass it this log as well, because that node may not have logged the error`,
  address: ({ address }) =>
    `shows the pod or node that has the address ${address}; no output means that the address is outside the cluster`,
  copies: () =>
    "lists the Secrets that hold etcd's CA or client certificates. Update the Secret that the client mounts. If no Secret is listed, update the certificate files on the client's host. Then restart the client",
  "client-config": () =>
    "on the client's host: shows the CA and client certificate in the client's kubeconfig, with their dates. If they are outdated, update them with Perennial's kubeconfig refresh command",
  owner: ({ title, addName, isCopy, isFromServer, isOnAllServers, signs, since }) =>
    signs !== undefined
      ? `on the node: ${title} has no command that renews ${signs.certificate}. This command signs a new certificate with the node's CA, keeps the old one with the suffix .old, and restarts ${title}`
      : isOnAllServers
        ? `on every server, without waiting in between: ${title} renews the certificates itself, but no server starts until etcd has a quorum. Then restart the agents`
        : isCopy
          ? isFromServer
            ? "on the node: only servers renew this kubeconfig. Copy it again from a server (replace SERVER); if you had changed its server URL, change it again"
            : `on the node: replaces the copied kubeconfig with the current kubeconfig of ${title}, and keeps the old file with the suffix .old`
          : addName === undefined
            ? `on the node: ${title} renews this certificate itself. Use the following procedure${since === undefined ? "" : `. It needs ${title} ${since} or later; perennial check prints the steps for earlier versions`}`
            : `on the node: first add ${addName.name} to ${addName.setting} in ${addName.file}; ${title} then reissues the certificate`,
  verify: () =>
    "checks the health of the running processes and the certificates that they use, and suggests fixes",
  "verify-there": () =>
    "on the node itself: checks which certificates the running processes use, and lists the processes to restart",
  restart: ({ components }) =>
    `on the node: restarts ${components.join(" and ")} to replace the certificates in memory. If other nodes log the same error, repeat this on one node at a time`,
  "sync-clock": () =>
    "on the node: enables time synchronization (NTP), because this node's clock is probably behind. Do the same on the other nodes. If the clock was already correct, the issuer's clock was ahead: wait for the start date, or reissue the certificates",
  clock: () => "compare the output with an accurate clock, and correct this node's clock before you renew",
  "compare-clock": () =>
    "compare the output with an accurate clock. If this node's clock is wrong, correct it before you renew",
  "other-fault": ({ fault }) => faultNotesEn[fault],
  diagnose: () => "this command diagnoses the failure from this node's own logs",
  "diagnose-writer": () =>
    "on the node that logged the error: checks its certificates and logs, and suggests a fix",
  "add-name-there": ({ name }) =>
    `on each control-plane node: adds ${name} to the API server's certificate after showing the plan. If an installer manages the certificates, add the name to the installer's configuration instead`,
  requestheader: () => "shows the allowed client names and the front-proxy CA that extension API servers use",
  "kubelet-access": () => "shows which users are bound to a role for the kubelet's API",
  "proxy-settings": () =>
    "on the client's host: shows the proxy settings. If the client is a systemd service, check its unit file instead",
  "join-url": () => "on the node that logged the error: shows the server URL in that node's configuration",
  "compare-nodes": () =>
    "this node's certificates match its own CAs, but other control-plane nodes may have different CAs. This command compares the nodes' CAs over SSH",
  "move-leftover": ({ path }) => `renames ${path} to ${path}.unused; nothing is deleted`,
  inspect: ({ target, isOnWriter }) =>
    `${isOnWriter === true ? "on the host or in the pod that logged the error: " : ""}shows the expiry date, names and issuer of the certificate that ${target} presents`,
  listeners: () =>
    "first identify the process that serves the certificate. This command lists the listening processes on this node",
  secrets: ({ namespace }) => `shows the certificates in the Secrets of namespace ${namespace}`,
  "api-services": () =>
    "compares the certificate of each aggregated API with its caBundle, and suggests a repair command",
  "check-backends": () =>
    "compares the certificate of each webhook and aggregated API with its caBundle, and shows the repair command",
  "next-step": () => "resolves the problem that the check of the files has found",
  webhooks: () =>
    "lists the admission webhooks; the rejected certificate is served by the Service of one of them",
  "oldest-pods": () =>
    "lists pods, oldest first. Delete the pod that still has the old token or CA, so that its controller recreates the pod",
  nodes: () =>
    "a client on another host has the rejected certificate. If the client is a kubelet, this command shows its node as NotReady",
  identity: () => "shows your identity in the cluster. Log in again at your identity provider",
  requests: () =>
    "lists the kubelets' CSRs. Perennial's csr approve command reviews and approves those for serving certificates. Approve others with kubectl certificate approve NAME; a kubelet requests a serving certificate only if serverTLSBootstrap is true in its configuration",
  "migrate-kubelets": () =>
    "gives the kubelets serving certificates from the cluster CA, node by node, after you approve the plan",
  "enable-serving-requests": ({ path, isAppendable, isKubeadm }) =>
    `on each node: ${isAppendable ? `sets serverTLSBootstrap: true in ${path} and restarts the kubelet` : `enable serverTLSBootstrap (--rotate-server-certificates) in ${path}, and restart the kubelet`}. Then run diagnose again, which shows how to approve the kubelets' CSRs${isKubeadm ? ". Also set the field in the ConfigMap kubelet-config, from which an upgrade rewrites the file" : ""}`,
  "bootstrap-token": ({ path, isKubeadm }) =>
    `replace TOKEN with a new bootstrap token from a control-plane node (${isKubeadm ? "created with kubeadm's token command" : "a Secret of the type bootstrap.kubernetes.io/token, or a token in --token-auth-file"}). This command writes the token to ${path} and restarts the kubelet`,
  "discovery-file": () =>
    "on a control-plane node: writes discovery.conf with the cluster's CA and a new token. Copy it to the new node, and join with the option --discovery-file instead of a token",
  "change-address": ({ lost, unread }) =>
    unread === "peers" || unread === "control-plane"
      ? `${unread === "peers" ? "" : "on a control-plane node: "}checks all nodes and shows the change-address command. The cluster file needs each node's present address, but init finds the old ones`
      : [
          "after you confirm the plan, changes the configured addresses and renews expired certificates",
          ...lost.flatMap(({ node, candidates }) =>
            candidates.length === 1
              ? []
              : `For ${node}, replace NEW with ${candidates.join(" or ") || "its present address"}`,
          ),
        ].join(". "),
  "replace-server": ({ now, consumers }) =>
    `changes the server address in the kubeconfigs to ${now}, and keeps the old files with the suffix .old${consumers.length === 0 ? "" : `. The change takes effect with the restart of ${consumers.join(", ")}; a static pod restarts when its container is stopped`}`,
  "add-key-identifiers": ({ authorities }) =>
    `after you confirm the plan, renews CA ${authorities.join(", ")} with its existing key, and the certificates, which adds the key identifiers. Then give the client the new CA certificate`,
  "plugin-pods": ({ plugin = "Calico" }) =>
    `lists the pods of ${plugin}. Delete the listed pod on the node where new pods do not start. The replacement pod writes a new token and CA`,
  join: ({ isForCerts }) =>
    isForCerts
      ? "on a control-plane node: uploads the CAs again and shows the --certificate-key for kubeadm join"
      : "on a control-plane node: creates a new token and shows the full join command",
  "service-account-keys": () =>
    "compare the output on all control-plane nodes. If the output differs, restore the original service-account key pair. Then restart the API server and the controller manager on that node. Never generate a new pair",
  "container-log": ({ component }) =>
    `this node's certificates are not the cause. This command shows the end of the log of ${component}`,
  "unit-log": ({ isMeant, unit }) =>
    isMeant
      ? "shows the same log lines without truncation"
      : `this node's certificates are not the cause. This command shows the end of the journal of ${unit}`,
  "renew-there": ({ host }) =>
    `on a control-plane node: ${host} presents the wrong certificate. This command issues a separate certificate to each etcd member over SSH`,
  kubeconfig: ({ to }) =>
    `replaces ${to} with this cluster's admin kubeconfig, and keeps the old file with the suffix .old`,
  "restart-platform": () => "restarts the component, which loads its certificate only at startup",
  mesh: () =>
    "shows the certificates of the mesh's API server. To renew them, follow the mesh's runbook (restart order: etcd, hosted-apiserver, ckube-remote, istiod)",
  meshes: () =>
    "in the output, the entries named MESH_ID-kube-certs contain the certificates of the service meshes",
  unpack: ({ form: { form } }) =>
    form === "damaged"
      ? "the log file is truncated: copy it again from its source. This command reports whether the file is still damaged"
      : form === "image" || form === "binary"
        ? "the file contains no text. Run this command on the node to read the log directly"
        : "extracts the file and reads it",
};

/** English: the cause. */
export const otherFaultsEn: Readonly<Record<OtherFault, string>> = {
  "etcd-full": "etcd's database has reached its quota and rejects writes",
  "disk-full": "a disk is full",
  evicted:
    "the kubelet evicted a control-plane pod because of node pressure (DiskPressure or MemoryPressure)",
  swap: "the kubelet fails to start while swap is enabled",
  "cgroup-driver": "the kubelet fails to start: its cgroup driver differs from the container runtime's",
  "too-many-files": "the limit of inotify instances or open files is reached",
  "runtime-down": "the container runtime is not responding",
  "etcd-damaged": "etcd's data is corrupted, for example after a power failure",
  "member-removed":
    "this etcd member was removed from the cluster, and its old data prevents it from rejoining",
  "webhook-silent": "an admission webhook is not responding, so the API server rejects matching requests",
  "admin-unbound":
    "kubernetes-admin is authenticated but has no permissions: the ClusterRoleBinding of that user's group is missing",
  "out-of-memory": "the kernel killed a control-plane process: the node ran out of memory",
  "handshake-timeout": "a TLS handshake timed out, which suggests a network problem or an overloaded server",
};
