// English: the stages that update the Kubernetes API.
import type { ObjectOwner } from "../../../core/model/cluster/api-object.ts";
import type { ReissuedLeaf } from "../../../core/model/plan/reissue.ts";
import type { CopyStage, Stage, StaleCopy, StaleWorkload } from "../../../core/model/plan/stage.ts";
import { formatDate } from "../../time.ts";
import { restartRisks } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`;

const tools: Readonly<Record<ObjectOwner["tool"], string>> = {
  helm: "Helm release",
  "argo-cd": "Argo CD application",
  flux: "Flux resource",
  operator: "controller",
};

export const stages = {
  heading: {
    copies: "Next stage, in the Kubernetes API:",
    "platform-copies": "Last stage, in TKEStack's API:",
  } satisfies Record<CopyStage["id"], string>,
  short: {
    api: { copies: "Cluster API", "platform-copies": "TKEStack API" } satisfies Record<
      CopyStage["id"],
      string
    >,
    nothing: (api: string) => `${api}: no certificate copy is outdated at present.`,
    unreached: (
      api: string,
      objects: string,
      { updatesOthers, restarts }: { readonly updatesOthers: boolean; readonly restarts: boolean },
    ) =>
      `${api}, once it responds: update outdated copies in ${objects}${updatesOthers ? " and, after confirmation, in other objects" : ""}${restarts ? "; restart the affected workloads" : ""}.`,
  },
  rule: {
    unreached: (reason: string) =>
      `The API cannot be searched now: ${reason}. When the API server responds, the run does only the following:`,
    named: (objects: string) => `update outdated copies of this cluster's certificates in ${objects}`,
    credential: (cluster: string | null) =>
      cluster === null ? "the ClusterCredentials" : `the ClusterCredential of ${cluster}`,
    list: "list outdated certificate copies in other Secrets, ConfigMaps, CA bundles and custom resources, without changing them",
    ask: "update outdated certificate copies in other Secrets, ConfigMaps, CA bundles and custom resources, after listing them for confirmation (--yes skips the prompt)",
    keys: "write a new private key to an object only if it already holds a key and a certificate that this cluster's CA signed for the same subject",
    loaders: "restart the workloads that load an updated object",
    oldCa: {
      "kube-system": "restart the DaemonSets and Deployments in kube-system that hold the old CA certificate",
      all: "restart the Deployments, DaemonSets, StatefulSets and operators' pods that hold the old CA certificate",
    },
    loopback: (namespace: string) =>
      `restart the API servers in namespace ${namespace} whose in-memory certificate is due for renewal`,
    namedWorkloads: (workloads: string) => `restart ${workloads}`,
    exceptions:
      "leave bare pods, Jobs, storage plugins, OnDelete workloads and pods whose data a rollout could damage running, unless --restart names them",
    nothing: "No certificate copy is outdated at present.",
    again: "The Kubernetes API is searched again before any object is updated.",
  },
  copies: {
    update: "Objects to update:",
    "not-named":
      "Outdated certificate copies that are not updated unless you select them with --copy or --copies all:",
    published: "Objects that Kubernetes has not updated yet; check kube-controller-manager:",
    "no-key":
      "Outdated certificates that are not replaced, because the object does not hold their private key:",
    immutable: "Outdated copies in immutable objects, which you have to recreate:",
  } satisfies Record<StaleCopy["verdict"], string>,
  publishedLater:
    "Kubernetes updates its own copies of the CA, such as kube-root-ca.crt. Pods are restarted after that.",
  copy: (sources: string, hasKey: boolean) => `${sources}${hasKey ? ", with its private key" : ""}`,
  reissued: ({ subject, names, authority, until }: ReissuedLeaf, hasNewKey: boolean) =>
    `reissue ${subject}${names.length === 0 ? "" : ` (${names.join(", ")})`} with ${hasNewKey ? "a new" : "the same"} key, signed by ${authority}, valid until ${formatDate(until)}`,
  expiry: (notAfter: number, at: number) =>
    `${notAfter < at ? "expired" : "expires"} on ${formatDate(notAfter)}`,
  owner: ({ tool, name }: ObjectOwner) =>
    `${tools[tool]} ${name} manages this object and may revert the change: update the certificate in its source too`,
  dueLeaves:
    "Certificates that are due for renewal but not renewed, because they are not copies of a node's certificate:",
  dueLeaf: (commonName: string, authority: string) => `CN=${commonName}, signed by ${authority}`,
  managedBy: ({ tool, name }: ObjectOwner) => `managed by ${tools[tool]} ${name}`,
  workloads: {
    restart: "Workloads to restart, within their disruption budgets:",
    "not-selected": "Workloads that keep the old CA certificate until they are restarted:",
    "needs-naming": "Pods that are restarted only when named with --restart:",
    "not-published":
      "Workloads that are not restarted, because their namespace does not have the new CA certificate yet:",
  } satisfies Record<StaleWorkload["verdict"], string>,
  loads: (objects: string) => `loads ${objects}`,
  hasDowntime: "it can be unavailable until a new pod is Ready",
  risks: restartRisks,
  replacedBy: (owner: string) => `${owner} replaces it after an eviction`,
  holdsOldCa: "holds the old CA certificate",
  hasOldLoopback: "its in-memory certificate is due for renewal",
  named: "named with --restart",
  failsAt: (time: number, at: number) =>
    `the certificate ${time < at ? "expired" : "expires"} on ${formatDate(time)}`,
  restartCanWait: (time: number) =>
    `That restart can wait for a maintenance window before ${formatDate(time)}.`,
  more: (number: number) => `and ${number} more (see -o json)`,
  omitted: (number: number) =>
    `Not listed: ${number} more objects and workloads, which this run does not change.`,
  unchecked: "Not checked:",
  failedObjects: "Objects that could not be updated:",
  failedWorkloads: "Workloads that are not Ready with the new certificates:",
  events: {
    entered: {
      copies: "searching the cluster's API for certificate copies",
      "platform-copies": "searching TKEStack's API for certificate copies",
      "key-objects": "updating the CAs, certificates and tokens in the cluster's API",
      "key-workloads": "searching for pods that hold an outdated CA, certificate or token",
      "key-listeners": "testing the running processes with the old and the new keys",
    } satisfies Record<Stage["id"], string>,
    updated: (object: string) => `${object}: updated and verified`,
    notUpdated: (object: string, reason: string) => `${object}: not updated: ${reason}`,
    restored: (object: string) => `${object}: restored`,
    restarting: (workload: string) => `${workload}: restarting`,
    ready: (workload: string) => `${workload}: Ready`,
    notReady: (workload: string, reason: string) => `${workload}: not Ready: ${reason}`,
  },
  done: (objects: number, workloads: number) =>
    `In the API: ${count(objects, "object")} updated, ${count(workloads, "workload")} restarted.`,
  doneAlone: (run: string) => `Done: run ${run} had no file to change on the nodes.`,
  summary: (objects: number, workloads: number) =>
    `In the API: ${count(objects, "object")} to update, ${count(workloads, "workload")} to restart.`,
  found: "--copies all found these objects:",
  keyWarning:
    "Anyone who can read these objects can authenticate with the new private keys written to them. An object may hold a stolen copy of an old key, so check that you recognize each one.",
  question: "Update them? Type yes: ",
};

export const stagesWords = {
  actions: {
    "describe-workload": "find out why the workload is not Ready",
    "restart-after-relaxing": "to restart the workloads after you have relaxed their PodDisruptionBudgets",
    "restart-workloads-again": "to restart the workloads again once the cause is fixed",
  },
} satisfies TopicWords;
