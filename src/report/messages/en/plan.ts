// English: reasons, notices and headings of a plan.
import { localPart } from "../../../core/model/address.ts";
import type { IdentityGap, KeepReason, RenewReason } from "../../../core/model/decision.ts";
import type { Notice } from "../../../core/model/notice.ts";
import { lifetimes } from "./lifetimes.ts";
import { flags } from "../../flags.ts";
import { leftBehind } from "./left-behind.ts";
import { kubeletServing } from "./kubelet-serving.ts";
import { formatDate, formatDay, spanEn } from "../../time.ts";
import type { ArchiveWords, ExpiredNames, MessagesOf, Together } from "../types.ts";
import { correctionNotices } from "./corrections.ts";
import { manual, platformNotices } from "./platform.ts";
import { refusals } from "./refusals.ts";
import { counted } from "./runs.ts";
import { clockAheadEn } from "../clock-ahead.ts";
import { wordRefusal } from "../word-refusal.ts";

const renewReasons: MessagesOf<RenewReason> = {
  expired: (r) => `expired on ${formatDate(r.notAfter)}`,
  expiring: (r) => `ends on ${formatDate(r.notAfter)}`,
  "key-does-not-match": () => "certificate and key do not belong together",
  "key-not-usable": (r) => `its key ${r.path} is ${r.state}`,
  "wrong-issuer": (r) => `not signed by CA ${r.authority} of this node`,
  "not-yet-valid": (r) => `valid only from ${formatDate(r.notBefore)}`,
  "trusts-another": (r) =>
    r.notAfter !== undefined
      ? `its copy of CA ${r.authority} ends ${formatDate(r.notAfter)}`
      : `its kubeconfig does not trust CA ${r.authority} of this node`,
  "usage-missing": (r) => `peers refuse it without ${r.usages.join(", ")}`,
  missing: (r) =>
    r.from === null
      ? "missing; put together from flags and other files"
      : `missing; made after ${localPart(r.from)}`,
  truncated: (r) =>
    r.from === null
      ? "truncated; recreated from flags and other files"
      : `truncated; recreated from ${localPart(r.from)}`,
  requested: () => "asked for",
  "san-added": (r) => `names added: ${r.sans.join(", ")}`,
  signed: (r) => `signed: ${r.answer}, valid until ${formatDate(r.notAfter)}`,
  follows: (r) =>
    r.because === "same-key"
      ? `copy of ${r.original} (same key)`
      : `stale copy of ${r.original} (same identity)`,
};

const identityGaps: Readonly<Record<IdentityGap, string>> = {
  "not-used-here": "missing, and no manifest of this node uses it",
  names: "missing, and nothing says which names it must have: no old certificate, no manifest",
  server: "missing, and nothing says where the API is: no kubeconfig, no manifest",
  authority: "missing, and its CA is not known",
};

const keepReasons: MessagesOf<KeepReason> = {
  "not-due": (r) => `valid until ${formatDate(r.notAfter)}`,
  "not-selected": () => "not asked for",
  missing: () => "missing: the file is there but holds no certificate, and may be meant so",
  "authority-missing": (r) =>
    r.found === null
      ? `${caMissing(r)}: look for it on the other control-plane nodes and in backups; if it is lost, name it with ${flags.recreateAuthority}`
      : `${caMissing(r)}: an old one is ${r.found}; to restore it, name the CA with ${flags.recreateAuthority}`,
  "identity-unknown": (r) => identityGaps[r.lacking],
  unreadable: (r) => `not readable: ${r.reason}`,
  "not-usable": (r) => `cannot be renewed as it is: ${r.reason}`,
  refused: ({ refusal }) => wordRefusal(refusals, refusal),
  "externally-managed": (r) => `the key of CA ${r.authority} is not here`,
  "kubelet-rotates": (r) => `the kubelet rotates it while it is valid (until ${formatDate(r.notAfter)})`,
  "kubelet-request-overdue": kubeletServing.overdue,
  untraced: () => "it is due, but no program was found that uses it, so it is renewed only if you name it",
  "other-identity": () => "holds another identity than any original",
  "original-unreadable": (r) =>
    `seems to be a copy of ${r.original}, which cannot be read: whose it is cannot be told`,
  "original-kept": (r) => `due, but its original ${r.original} stays as it is`,
  "no-certificate": () => "holds no certificate",
  "observed-only": () => "only observed",
  "renewed-elsewhere": ({ way }) =>
    `due, and this tool does not renew it yet; ${way === "" ? "whoever made it does" : `the way of whoever made it: ${way}`}`,
};

const unmatched: Readonly<Record<Extract<Notice, { code: "answer-unmatched" }>["because"], string>> = {
  "no-request": "no key waits for it",
  "present-key": `it is for the present key; ${flags.keepKey} installs it`,
  "in-place": "it is in place already",
};

function caMissing({ authority, isThere }: { readonly authority: string; readonly isThere?: true }): string {
  return isThere === true ? `its CA ${authority} is missing` : `missing, and so is its CA ${authority}`;
}

/** Removes duplicates, because several nodes have certificates with the same name. */
export function distinct(names: readonly string[]): readonly string[] {
  return [...new Set(names)];
}

const notices: MessagesOf<Notice> = {
  ...platformNotices,
  ...correctionNotices,
  "validity-capped": (n) =>
    `ends with CA ${n.authority} on ${formatDate(n.notAfter)}, earlier than asked for: ${n.slot}`,
  "outage-order": (n) =>
    n.hasQuorum
      ? `etcd's certificates have expired on most members: the plan renews all nodes first and then restarts at most ${n.restarts} processes; the API may be unavailable meanwhile`
      : `etcd has no quorum: the plan renews all nodes first, then starts etcd on all of them, then the API servers, then the other components (at most ${n.restarts} restarts)`,
  "lifetime-changes": lifetimes.notice,
  "loopback-expires-first": (n) =>
    `kube-apiserver generates an in-memory loopback certificate when it starts, and the next one expires on ${formatDate(n.notAfter)}, before the new certificates: restart the API servers again before that date`,
  "nodes-skipped": (n) =>
    `not reached and done without: ${n.nodes.join(", ")}; renew there later with the same command`,
  "manager-not-in-plan": () =>
    "no manager is among these nodes: it keeps the old certificates and hands them out again when roles change; add it to the cluster file (roles: [worker])",
  "members-not-in-plan": (n) =>
    `etcd has ${n.members} members, these nodes have ${n.found}: the others keep their old certificates; add their nodes to the cluster file, unless they have left the cluster`,
  "etcd-not-in-plan": (n) =>
    n.servers.every((url) => url.startsWith("http://"))
      ? `etcd (${n.servers.join(", ")}) is reached without TLS: no snapshot of it is taken, and its quorum is not asked`
      : `etcd (${n.servers.join(", ")}) runs on none of these nodes: no snapshot of it is taken, its quorum is not asked, and what its own certificates look like is not seen; that an API server is ready again is all that is proved; with its hosts in the cluster file (roles: [etcd]) they are part of the plan`,
  "nodes-not-awaited": (n) =>
    n.because === "not-wanted"
      ? `${flags.minReady} 0: controller-managers are started without waiting for nodes to report; from nodes that do not they move pods away after five minutes`
      : `controller-managers are started without waiting for nodes to report: no API server with an admin.conf beside it can be asked`,
  "swap-window": (n) =>
    `${distinct(n.consumers).join(", ")} reads its files at every handshake: a handshake in the microseconds between two renames can fail; ${flags.keepKey} or stopping it avoids that`,
  "restart-needed": (n) =>
    `restart afterwards, ${n.isTogether === true ? "etcd on all masters together where all have expired" : "one node at a time"}, so that the new certificates are used: ${distinct(n.consumers).join(", ")}`,
  "members-together": (n) =>
    `etcd has ${n.members} members and this one's certificates have expired: where the others' have as well, a quorum comes back only together; do not renew this node alone then`,
  "authority-bundle": (n) =>
    `the file of CA ${n.authority} holds several certificates; the one that belongs to the key signs`,
  "mode-kept-open": (n) => `keeps mode ${n.mode}, so that others can read the key in it: ${n.address}`,
  "answer-unmatched": (n) =>
    `not installed: ${n.subject} (serial ${n.serialHex}) in ${n.address}: ${unmatched[n.because]}`,
  "answer-unreadable": (n) => `not read: ${n.address}: ${n.reason}`,
  "answer-none": () => "no answer was found in the folder: no certificate in it but those of CAs",
  "answer-awaited": (n) => `still waiting for an answer: ${n.names.join(", ")}`,
  "group-loses-key": (n) =>
    `mode ${n.mode} becomes ${n.newMode}, the owner stays: a process that reads it only through group ${n.gid} (not as owner or root) can no longer read it; chown it to that process's user before, or chmod g+r right after the renewal: ${n.address}`,
  reconstructed: (n) =>
    `no old certificate was found for ${n.slots.join(", ")}: put together from flags, kubeconfigs and the kubelet's configuration; compare the names above with the load balancer and the other control-plane nodes`,
  "authority-restored": (n) =>
    `CA ${n.authority} is put back from ${n.from}; it must be the same on every control-plane node, compare the fingerprints`,
  "authority-made-anew": (n) =>
    `this creates a new CA ${n.authority}. First check the control-plane nodes that are not in this plan: if one still has the old CA, stop and copy its certificate and key here. With a new CA, aggregated APIs (metrics-server) fail until every API server has it: copy it to each control-plane node that lacks it, renew front-proxy-client there and restart the API server`,
  "authority-renewed": (n) =>
    `CA ${n.authority} gets a new certificate for its own key: it ends on ${formatDate(n.newNotAfter)} instead of ${formatDate(n.notAfter)}; what it signed stays valid (${counted(n.below, "certificate")}), each is checked before anything is written`,
  "authority-elsewhere": (n) =>
    `only this node gets it: other nodes keep the old certificate of ${n.authorities.join(", ")}, which is worth nothing from ${formatDate(n.notAfter)} on; with -f cluster.yaml all get the same one in one run`,
  "authority-due": (n) =>
    n.hasEnded
      ? `the CA has ended: ${n.authorities.join(", ")} (${formatDate(n.notAfter)}); everything it signed is refused, whatever its own date`
      : `the CA ends soon: ${n.authorities.join(", ")} (${formatDate(n.notAfter)}); everything it signed is refused from then on`,
  "setting-changed": (n) =>
    `${n.path} on ${n.node} says ${n.name} ${n.to} instead of ${n.from}: certificates that others make there from then on live for as long`,
  "manifest-returned": (n) =>
    `${n.path} on ${n.node} was moved to ${n.from}: it is put back, and its pod starts with the others`,
  "authority-for-decades": (n) =>
    `CA ${n.authority} would live until ${formatDate(n.newNotAfter)}: a key that is stolen stays good for as long, and 32-bit programs fail from 2038 on`,
  "authority-in-api": (n) =>
    `no step writes to the API: ConfigMap cluster-info in kube-public and pods that run keep the old certificate of CA ${n.authority}; from ${formatDate(n.notAfter)} on no node can join and these pods cannot reach the API; docs/guides/renew-ca.md says what to type`,
  "key-pair-missing": (n) => `${n.path} is missing and is never recreated, because every token depends on it`,
  "process-from-record": (n) =>
    `${n.consumer} does not run; it is started as it was seen to run on ${formatDate(n.recordedAt)}: ${n.command}`,
  "api-pauses": () =>
    "while its pods are restarted this API takes no changes: no new policies, no new objects; what runs, and its traffic, goes on",
  "stays-expired": (n) =>
    [
      `stays expired: ${n.slots.join(", ")}`,
      ...(n.unproven.length === 0
        ? []
        : [`so it is not proved that ${n.unproven.join(", ")} are well and present what they have to`]),
      ...(n.isWriteProved ? [] : ["no write to the API is proved"]),
      "a plan without names renews everything that is due",
    ].join("; "),
  "clock-ahead": (n) => `${clockAheadEn(n)}; if it is ahead, set it and renew nothing`,
  "clock-accepted": (n) =>
    `${flags.acceptClock}: the clock is taken for right, although ${n.doubts.map((doubt) => wordRefusal(refusals, doubt)).join("; ")}`,
  "client-is-no-link": (n) =>
    `${n.path} is a file where the kubelet of ${n.node} expects its own link, and it would never renew it: it becomes a link to a dated file, as the kubelet makes them`,
  "kubelet-client-needs-binding": () =>
    "apiserver-kubelet-client is recreated without an organization, as by this version of kubeadm",
  "bootstrap-not-needed": (n) =>
    `${n.path} is missing: the kubelet asks for it only while it has no valid certificate; ${n.file} gets one, do not copy it there`,
  ...leftBehind,
  "kubelet-serving-untrusted": kubeletServing.untrusted,
  "kubelet-serving-left": (n) =>
    n.isRotated
      ? `${n.path} has expired and is left: only the API can approve a new one; restart the kubelet and approve its CSR when the API is back`
      : `${n.path} has expired and is left: it is self-signed, the kubelet makes a new one when it and its key are moved away and the kubelet restarts`,
};

/** The restart rate for time estimates. It is based on measured restarts, with a margin for slow machines. */
const restartsPerMinute = 3;

const head = {
  dead: ({ count, nodes, names }: ExpiredNames, comma: string) =>
    count === 0
      ? "Expired:   nothing"
      : `Expired:   ${counted(count, "certificate")}${nodes > 1 ? ` on ${nodes} nodes` : ""}: ${names.join(comma)}`,
  restarts: (consumers: readonly string[], byHand: readonly string[], comma: string) =>
    consumers.length > 0
      ? `Restarts:  ${consumers.join(comma)}`
      : `Restarts:  nothing${byHand.length === 0 ? "" : `; only files are changed, restart afterwards: ${distinct(byHand).join(comma)}`}`,
  takes: (restarts: number, isOutage: boolean) =>
    restarts === 0
      ? "Takes:     seconds"
      : `Takes:     allow ${Math.ceil(restarts / restartsPerMinute)} min${isOutage ? "; etcd and the API are unavailable meanwhile" : ""}`,
  together: (together: Together) => {
    if (typeof together === "object" && "away" in together)
      return `Together:  all nodes that can be reached; renew afterwards: ${together.away.join(", ")}`;
    if (typeof together === "object")
      return `Together:  etcd has ${together.members} members: where the others have expired as well, renew all masters in one run`;
    const how = {
      all: "all masters, in this one plan",
      "one-by-one": "one master after the other; etcd keeps its quorum",
      "same-authority":
        "this node; others, where there are any, need the new CA certificate as well: the same command with -f cluster.yaml",
      own: "this control plane alone; every other one in this cluster has certificates of its own",
      alone: "this node; other masters, where there are any, have certificates of their own",
    };
    return `Together:  ${how[together]}`;
  },
  lifetime: lifetimes.summary,
  first: (action: string) => `First:     ${action}`,
  clock: (notice: Extract<Notice, { readonly code: "clock-ahead" }>) => `Clock:     ${clockAheadEn(notice)}`,
  undo: (command: string, wasExpired: boolean) =>
    `Undo:      ${wasExpired ? "puts the expired certificates back: " : ""}${command}`,
  next: (command: string) => `Next:      ${command}`,
};

export const plan = {
  head,
  manual,
  renewReasons,
  keepReasons,
  notices,
  comma: ", ",
  colon: ": ",
  beforeList: (heading: string) => `${heading}:`,
  columns: { name: "NAME", expires: "OLD EXPIRES", key: "NEW KEY", reason: "REASON", files: "FILES" },
  day: (at: number) => formatDay(at),
  filesBelow: (files: string, folder: string): string => `${files} (below ${folder})`,
  short: {
    expired: "expired",
    expiring: "ends soon",
    follows: "copy",
    missing: "missing",
    signed: "signed elsewhere",
  },
  restored: "put back",
  madeAnew: "made anew",
  sameKey: "new certificate for the same key",
  trustCorrected: "its CA",
  madeWith: (names: string) => `made with ${names}`,
  nameSource: (source: string) => source,
  nameFrom: (name: string, sources: string) => `${name} (from ${sources})`,
  keptKey: "kept",
  newOnes: (span: string, authorities: string, isCorrected: boolean) =>
    `New certificates: same subject, names and usages${isCorrected ? " but for the changes below" : ""}; valid ${span}, never past their CA; signed by ${authorities}.`,
  selfSigned: kubeletServing.selfSigned,
  selfSignedStep: kubeletServing.selfSignedStep,
  onEach: (nodes: string) => `Where no node is named: on each of ${nodes}.`,
  installed: (authorities: string) =>
    `Certificates signed elsewhere, checked against their requests and against the stored ${authorities}.`,
  others: (count: number) => `${count} others`,
  kept: (names: string, reason: string) => `Kept: ${names} (${reason})`,
  /** Precedes the description of a phase. */
  phaseLabel: (name: string, _id: string) => `${name}: `,
  forget: "forget",
  forgetLine: (count: number) =>
    `remove ${count === 1 ? "the pending key, which lies" : `the ${count} pending keys, which lie`} in ${count === 1 ? "its place" : "their places"} now`,
  takeAnswers: (count: number) =>
    `take ${counted(count, "signed certificate")} with the keys that wait for them`,
  archiveLine: ({ place, recipients, keysOf }: ArchiveWords) =>
    keysOf === null
      ? `encrypt what was saved up to here for ${recipients}, write it to ${place} and read it back`
      : `keys of ${keysOf.nodes} leave their ${keysOf.count === 1 ? "node" : "nodes"}, encrypted to ${recipients}: what was saved up to here goes to ${place} on this machine and is read back`,
  notRenewed: (names: string, reason: string) => `Left out, not renewed: ${names} (${reason})`,
  joiner: "; ",
  title: (cluster: string, nodes: string, profile: string) =>
    `Plan for cluster ${cluster}, ${nodes} (profile ${profile})`,
  span: (ms: number) => spanEn(ms),
  sansAdded: (sans: string) => `adds ${sans}`,
  noticesHeading: "Note:",
  refusalsHeading: "Refused:",
  wayOn: "->",
  stepsHeading: "Steps, in this order:",
  ifNeeded: (process: string) => `${process} (only if it does not read its new files by itself)`,
  onNodes: (names: string) => ` (${names})`,
  onNode: (node: string) => `on ${node}`,
  guards: (written: number, read: number) =>
    `Guards: the ${counted(written, "file")} to be replaced and ${read} that are only read must be as they were when this plan was made.`,
  undo: (command: string) =>
    `Undo: ${command} restores bytes, mode, owner and links; after a failure the last lines say what was taken back already.`,
  digest: (digest: string) => `Digest: ${digest}`,
  nothing: "Nothing to do: no certificate is due.",
  nothingOnNodes: "No certificate on the nodes needs to be renewed.",
  nothingSigned: "Nothing to install: no answer to a request that waits here was found.",
  leftOut: (count: number) =>
    `Left out: ${count === 1 ? "1 certificate that cannot be renewed as it is" : `${count} certificates that cannot be renewed as they are`}, see above.`,
  refused: (count: number) =>
    `Refused: ${count === 1 ? "1 reason" : `${count} reasons`}; nothing can be applied.`,
  summary: (renew: number, follow: number, keep: number, leftOut: number) =>
    `Plan: ${renew} to renew, ${counted(follow, "copy", "copies")} to update, ${keep} left as ${keep === 1 ? "it is" : "they are"}${leftOut === 0 ? "" : `, ${leftOut} left out`}.`,
};
