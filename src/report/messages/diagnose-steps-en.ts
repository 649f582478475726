// English: the description printed above the command that `diagnose` recommends.
import { faultNotesEn } from "./other-faults.ts";
import type { DiagnosisStep } from "../../core/model/diagnosis.ts";

export type StepNotes = {
  readonly [C in DiagnosisStep["code"]]: (step: Extract<DiagnosisStep, { readonly code: C }>) => string;
};

export const stepNotesEn: StepNotes = {
  none: () => "Nothing to do, as far as files and logs tell.",
  renew: ({ slots, sans }) =>
    sans.length > 0
      ? `makes it anew with ${sans.join(", ")} in it; shows the plan first and asks`
      : slots.length > 0
        ? "makes it anew; shows the plan first and asks"
        : "renews everything that is due; shows the plan first and asks",
  recreate: ({ authority }) =>
    `if another control-plane node has CA ${authority}, copy it from there instead; this restores it from a backup or creates a new one, and renews what is due; shows the plan first and asks`,
  replace: ({ repair }) =>
    `repairs ${repair.repairs.map(({ file }) => file.path).join(", ")}, and keeps a replaced file as FILE.damaged; ${repair.renewal === undefined ? "then shows what is left to do" : "then shows the plan of the renewal and asks"}`,
  request: () =>
    "the CA's key is not on this node: this writes requests into the folder requests, to be signed where the key is kept",
  init: ({ members }) =>
    `${members === null ? "other control-plane nodes probably have to be renewed too" : `etcd has ${members} members, and they come back only together`}: this lists the nodes in cluster.yaml and says how to go on`,
  run: () => "a run of this tool is open or at work on this node: this says which, and how it goes on",
  "as-root": () => "files are closed to this user",
  authority: ({ members }) =>
    `a CA has expired or expires soon: this gives it a new certificate for its own key and renews what is due below it${members === undefined ? "" : ` on all ${members} members of etcd, which come back only together`}; shows the plan first and asks`,
  find: ({ path }) =>
    `${path} is gone and must not be made anew: this looks for a copy of it; other control-plane nodes and backups have one, too`,
  check: () => "what is wrong with this node's certificates, and what helps",
  "check-there": () => "on a control-plane node: what is wrong with its certificates, and what helps",
  "other-host": ({ host }) =>
    host === null
      ? "on each control-plane node other than this one: checks its certificates and logs"
      : `on ${host}, if it is a node of yours: checks its certificates and logs`,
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
    "asks the running processes how they are and which certificates they use, and says what to do",
  "verify-there": () =>
    "on the node itself: asks the running processes which certificates they really use, and says what to restart",
  clock: () => "compare with a clock that is right, and set this one before anything is renewed",
  "compare-clock": () =>
    "compare with a clock that is right; set this one if it is wrong, and go on with renew only if it is right",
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
    `${isOnWriter === true ? "on the host or in the pod that logged this: " : ""}shows what ${target} presents: until when, for which names, signed by whom`,
  listeners: () => "first find out who serves it; this lists the servers of this node",
  secrets: ({ namespace }) => `shows the certificates that namespace ${namespace} keeps in its Secrets`,
  "api-services": () => "names the API that fails and the service behind it",
  webhooks: () => "names the webhooks; the certificate is that of the service behind them",
  "oldest-pods": () =>
    "the oldest come first: delete the pod that still holds the old token or CA, its controller makes a new one",
  nodes: () => "a client elsewhere has the bad certificate; kubelets with one are NotReady here",
  identity: () => "shows who you are to the cluster: log in again at your identity provider",
  requests: () =>
    "lists the kubelets' requests: kubectl certificate approve NAME signs one; those for serving certificates come once serverTLSBootstrap is true in a kubelet's configuration",
  "plugin-pods": ({ plugin = "Calico" }) =>
    `lists the pods of ${plugin}: delete the one on the node where pods do not start; its replacement writes a new token and CA`,
  join: ({ isForCerts }) =>
    isForCerts
      ? "on a control-plane node: uploads them again and shows the key for the join command"
      : "on a control-plane node: makes a new token and shows the whole join command",
  "service-account-keys": () =>
    "compare on every control-plane node: they must be alike; bring the old pair back, never make a new one",
  "container-log": ({ component }) =>
    `this node's certificates are not the cause; shows the end of the log of ${component}`,
  "unit-log": ({ isMeant, unit }) =>
    isMeant
      ? "the same lines, whole"
      : `this node's certificates are not the cause; shows the end of the journal of ${unit}`,
  "renew-there": ({ host }) =>
    `on a control-plane node: ${host} shows the wrong certificate; every member of etcd gets its own, over SSH`,
  kubeconfig: ({ to }) =>
    `puts this cluster's admin.conf in place of ${to}; the old one stays beside it as .old`,
  "restart-platform": () => "it reads its certificate at its start only",
  mesh: () =>
    "shows the certificates of its API server; renewing them is the mesh's own runbook (etcd, hosted-apiserver, ckube-remote, istiod in this order)",
  meshes: () => "MESH_ID-kube-certs among them are the meshes' certificates",
  unpack: ({ form: { form } }) =>
    form === "damaged"
      ? "the file ends in the middle: copy it again; this says so once more when it is still damaged"
      : form === "image" || form === "binary"
        ? "this holds no text; on the node the same lines are read like this"
        : "unpacks it and reads it",
};
