// English: the description printed above the command that `diagnose` recommends.
import { faultNotesEn } from "./other-faults.ts";
import type { DiagnosisStep } from "../../core/model/diagnosis.ts";

export type StepNotes = {
  readonly [C in DiagnosisStep["code"]]: (step: Extract<DiagnosisStep, { readonly code: C }>) => string;
};

export const stepNotesEn: StepNotes = {
  none: () => "Nothing to do, based on the files and logs.",
  renew: ({ slots, sans }) =>
    sans.length > 0
      ? `reissues the certificate with ${sans.join(", ")} added, after you confirm the plan`
      : slots.length > 0
        ? "reissues the certificate after you confirm the plan"
        : "renews all certificates that are due, after you confirm the plan",
  recreate: ({ authority }) =>
    `if another control-plane node has CA ${authority}, copy it from there instead; after confirmation, this restores it from a backup or creates a new one, and renews due certificates`,
  replace: ({ repair }) =>
    `repairs ${repair.repairs.map(({ file }) => file.path).join(", ")}, and keeps a replaced file as FILE.damaged; ${repair.renewal === undefined ? "then shows the remaining steps" : "then shows the renewal plan for confirmation"}`,
  request: () =>
    "the CA's key is not on this node: this writes CSRs to the directory requests, for the external CA to sign",
  init: ({ members }) =>
    `${members === null ? "other control-plane nodes probably have to be renewed too" : `etcd has ${members} members, which must be recovered together`}: this lists the nodes in cluster.yaml and shows the next step`,
  run: () =>
    "a Perennial run is unfinished or still running on this node: this shows the run and how to continue",
  "as-root": () => "this user does not have permission to read some files",
  authority: ({ members }) =>
    `a CA has expired or expires soon: after you confirm the plan, this renews the CA with its existing key, and its certificates that are due${members === undefined ? "" : ` on all ${members} etcd members, which must be recovered together`}`,
  find: ({ path }) =>
    `${path} is missing and must not be regenerated: this searches for a copy; other control-plane nodes and backups also have one`,
  check: () => "checks this node's certificates and suggests fixes",
  "check-there": () => "on a control-plane node: checks its certificates and suggests fixes",
  "other-host": ({ host }) =>
    host === null
      ? "on each control-plane node other than this one: checks its certificates and logs"
      : `on ${host}, if it is one of your nodes: checks its certificates and logs`,
  address: ({ address }) =>
    `shows the pod or node that has the address ${address}; no output means that it is outside the cluster`,
  copies: () =>
    "lists the Secrets that hold etcd's CA or client certificates: update the one that the client mounts; if none is listed, its copy is a file on its host",
  "client-config": () =>
    "where the client runs: shows the CA and client certificate of its kubeconfig, with their dates; if they are outdated, replace that file with a current one",
  owner: ({ title, addName, isCopy }) =>
    isCopy
      ? `on the node: replaces the copy with the current kubeconfig of ${title}, and keeps the old one as .old`
      : addName === undefined
        ? `on the node: ${title} renews this certificate itself, and this is its procedure`
        : `on the node: first add ${addName.name} to ${addName.setting} in ${addName.file}; ${title} then reissues the certificate`,
  verify: () =>
    "checks the health of the running processes and the certificates that they use, and suggests fixes",
  "verify-there": () =>
    "on the node itself: checks which certificates the running processes use, and lists the processes to restart",
  clock: () => "compare with an accurate clock, and correct this node's clock before you renew",
  "compare-clock": () =>
    "compare with an accurate clock; correct this node's clock if needed, and renew only when it is correct",
  "other-fault": ({ fault }) => faultNotesEn[fault],
  diagnose: () => "reads this node's own logs",
  "diagnose-writer": () =>
    "on the node that logged this: checks its certificates and logs, and shows the repair",
  "add-name-there": ({ name }) =>
    `on each control-plane node: adds ${name} to the API server's certificate after showing the plan; where an installer manages the certificates, use its setting instead`,
  requestheader: () => "shows the allowed names and the front-proxy CA that extension API servers use",
  "kubelet-access": () => "shows which users are bound to a role for the kubelet's API",
  "proxy-settings": () => "where the client runs: shows its proxy settings; a service has them in its unit",
  "join-url": () => "on the node that logged this: shows the server URL in its configuration",
  "compare-nodes": () =>
    "this node's certificates match its own CAs, but other control-plane nodes may have different ones: lists the nodes in cluster.yaml and compares their CAs over SSH",
  "move-leftover": ({ path }) => `renames ${path} to ${path}.unused; nothing is deleted`,
  inspect: ({ target, isOnWriter }) =>
    `${isOnWriter === true ? "on the host or in the pod that logged this: " : ""}shows the expiry date, names and issuer of the certificate that ${target} presents`,
  listeners: () =>
    "first identify the process that serves the certificate; this lists the listening processes on this node",
  secrets: ({ namespace }) => `shows the certificates in the Secrets of namespace ${namespace}`,
  "api-services": () => "shows the failing API and its Service",
  webhooks: () => "lists the webhooks; the certificate belongs to the webhook's Service",
  "oldest-pods": () =>
    "lists pods, oldest first: delete the pod that still has the old token or CA, and its controller recreates it",
  nodes: () =>
    "a client on another host has the rejected certificate; if it is a kubelet, this shows its node as NotReady",
  identity: () => "shows your identity in the cluster: log in again at your identity provider",
  requests: () =>
    "lists the kubelets' CSRs: approve one with kubectl certificate approve NAME; a kubelet requests a serving certificate only if serverTLSBootstrap is true in its configuration",
  "plugin-pods": ({ plugin = "Calico" }) =>
    `lists the pods of ${plugin}: delete the one on the node where pods do not start; its replacement writes a new token and CA`,
  join: ({ isForCerts }) =>
    isForCerts
      ? "on a control-plane node: uploads the CAs again and shows the key for the join command"
      : "on a control-plane node: creates a new token and shows the full join command",
  "service-account-keys": () =>
    "compare the output on all control-plane nodes: it must be identical; restore the original key pair, and never generate a new one",
  "container-log": ({ component }) =>
    `this node's certificates are not the cause; shows the end of the log of ${component}`,
  "unit-log": ({ isMeant, unit }) =>
    isMeant
      ? "shows the same lines without truncation"
      : `this node's certificates are not the cause; shows the end of the journal of ${unit}`,
  "renew-there": ({ host }) =>
    `on a control-plane node: ${host} presents the wrong certificate; this issues a separate certificate to each etcd member over SSH`,
  kubeconfig: ({ to }) => `replaces ${to} with this cluster's admin.conf, and keeps the old file as .old`,
  "restart-platform": () => "restarts the component, which loads its certificate only at startup",
  mesh: () =>
    "shows the certificates of the mesh's API server; to renew them, follow the mesh's runbook (in this order: etcd, hosted-apiserver, ckube-remote, istiod)",
  meshes: () => "the entries named MESH_ID-kube-certs contain the meshes' certificates",
  unpack: ({ form: { form } }) =>
    form === "damaged"
      ? "the file is truncated: copy it again; this command reports whether it is still damaged"
      : form === "image" || form === "binary"
        ? "the file contains no text; run this on the node to read the same log"
        : "extracts the file and reads it",
};
