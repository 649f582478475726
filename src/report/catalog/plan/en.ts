// English: plans.
import { localPart } from "../../../core/model/address.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { IdentityGap, KeepReason, RenewReason } from "../../../core/model/plan/decision.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { flags } from "../../flags.ts";
import { formatDate, formatDay, spanEn } from "../../time.ts";
import { endpointNotices, endpointWords } from "../endpoints/en.ts";
import { manual } from "../manual-steps/en.ts";
import { wordRefusal } from "../message-parts.ts";
import { correctionNotices, leftBehind, platformNotices } from "../notices/en.ts";
import { clockAheadEn, counted, kubeletServing, lifetimes } from "../phrases/en.ts";
import { refusals } from "../refusals/en.ts";
import type { ArchiveWords, ExpiredNames, MessagesOf, Together } from "../types.ts";

const renewReasons: MessagesOf<RenewReason> = {
  expired: (r) => `expired on ${formatDate(r.notAfter)}`,
  expiring: (r) => `expires on ${formatDate(r.notAfter)}`,
  "key-does-not-match": () => "certificate and key do not match",
  "key-not-usable": (r) => `its key ${r.path} is ${r.state}`,
  "wrong-issuer": (r) => `not signed by CA ${r.authority} of this node`,
  "not-yet-valid": (r) => `valid only from ${formatDate(r.notBefore)}`,
  "trusts-another": (r) =>
    r.notAfter !== undefined
      ? `its copy of CA ${r.authority} expires on ${formatDate(r.notAfter)}`
      : `its kubeconfig does not trust CA ${r.authority} of this node`,
  "issued-for-other-node": (r) => `issued for node ${r.node}`,
  "subject-equals-issuer": () => "has the same subject as its CA",
  "usage-missing": (r) => `peers reject it without ${r.usages.join(", ")}`,
  missing: (r) =>
    r.from === null
      ? "missing; recreated from the node's configuration"
      : `missing; recreated from ${localPart(r.from)}`,
  truncated: (r) =>
    r.from === null
      ? "truncated; recreated from the node's configuration"
      : `truncated; recreated from ${localPart(r.from)}`,
  requested: () => "requested",
  "san-added": (r) => `SANs added: ${r.sans.join(", ")}`,
  signed: (r) => `signed: ${r.answer}, valid until ${formatDate(r.notAfter)}`,
  follows: (r) =>
    r.because === "same-key"
      ? `copy of ${r.original} (same key)`
      : `outdated copy of ${r.original} (same identity)`,
};

/** Rewords the sources of SANs that plans store. */
const nameSources: Readonly<Record<string, string>> = {
  "every kubeadm API server": "kubeadm's defaults",
  "every kubeadm etcd": "kubeadm's defaults",
};

const identityGaps: Readonly<Record<IdentityGap, string>> = {
  "not-used-here": "missing, and no manifest of this node uses it",
  names: "missing, and its SANs are unknown: there is no old certificate or manifest",
  server: "missing, and the API server's address is unknown: there is no kubeconfig or manifest",
  authority: "missing, and its CA is not known",
};

const keepReasons: MessagesOf<KeepReason> = {
  "not-due": (r) => `valid until ${formatDate(r.notAfter)}`,
  "not-selected": () => "not selected",
  missing: () => "the file exists but contains no certificate, which may be intentional",
  "authority-missing": (r) =>
    r.found === null
      ? `${caMissing(r)}: search the other control-plane nodes and backups; if the CA is lost, recreate it with ${flags.recreateCa}`
      : `${caMissing(r)}: an old copy is at ${r.found}; to restore it, pass the CA's name to ${flags.recreateCa}`,
  "identity-unknown": (r) => identityGaps[r.lacking],
  unreadable: (r) => `not readable: ${r.reason}`,
  "not-usable": (r) => `cannot be renewed in its current state: ${r.reason}`,
  refused: ({ refusal }) => wordRefusal(refusals, refusal),
  "externally-managed": (r) => `the private key of CA ${r.authority} is not on this node`,
  "kubelet-rotates": (r) => `the kubelet rotates it while it is valid (until ${formatDate(r.notAfter)})`,
  "kubelet-request-overdue": kubeletServing.overdue,
  untraced: ({ user }) =>
    user !== undefined
      ? `the certificate of user ${user} is due for renewal, but is renewed only if you specify it on the command line`
      : "it is due for renewal, but no program was found that uses it, so it is renewed only if you specify it on the command line",
  "other-identity": () =>
    "its subject matches no certificate that Perennial renews, so it is not treated as a copy",
  "original-unreadable": (r) =>
    `seems to be a copy of ${r.original}, which cannot be read, so this cannot be confirmed`,
  "original-kept": (r) => `due for renewal, but it is a copy of ${r.original}, which is not renewed`,
  "no-certificate": () => "contains no certificate",
  "observed-only": () => "reported only, never renewed",
  "renewed-elsewhere": ({ way }) =>
    `due for renewal, but Perennial does not support renewing it; ${way === "" ? "use the tool that issued it" : `use its issuer's procedure: ${way}`}`,
};

const unmatched: Readonly<Record<Extract<Notice, { code: "answer-unmatched" }>["because"], string>> = {
  "no-request": "it does not match the key of any pending CSR",
  "present-key": `it matches the private key in use; pass ${flags.keepKey} to install it`,
  "in-place": "it is already installed",
};

function caMissing({ authority, isThere }: { readonly authority: string; readonly isThere?: true }): string {
  return isThere === true ? `its CA ${authority} is missing` : `missing, and so is its CA ${authority}`;
}

const notices: MessagesOf<Notice> = {
  ...platformNotices,
  ...correctionNotices,
  ...endpointNotices,
  "validity-capped": (n) =>
    `validity is shorter than requested, because CA ${n.authority} expires on ${formatDate(n.notAfter)}: ${n.slot}`,
  "outage-order": (n) =>
    n.hasQuorum
      ? `etcd's certificates have expired on most members: the plan renews all nodes first and then restarts at most ${n.restarts} processes; the API may be unavailable meanwhile`
      : `etcd has no quorum: the plan renews all nodes first, then starts etcd on all of them, then the API servers, then the other components (at most ${n.restarts} restarts)`,
  "lifetime-changes": lifetimes.notice,
  "loopback-expires-first": (n) =>
    `each kube-apiserver generates an in-memory loopback certificate when it starts, and the earliest of these expires on ${formatDate(n.notAfter)}, before the new certificates: restart the API servers again before that date`,
  "nodes-unknown": (n) =>
    `failed to list the cluster's nodes from etcd's database (${n.reason}); any node that is not in this plan keeps the old endpoint`,
  "secondary-address": (n) =>
    `removing ${n.from} from ${n.node} ${n.reason ? `may also delete ${n.to} (failed to check: ${n.reason})` : `would also delete ${n.to}`}; first set that node's kernel parameter net.ipv4.conf.all.promote_secondaries=1`,
  "plugin-pods": (n) =>
    `once the old addresses are removed, restart these pods of the network plugin: ${n.pods.join(", ")}`,
  "plugin-annotations": (n) =>
    `these annotations contain an old address; update those that remain after the network plugin has restarted: ${n.references.join(", ")}`,
  "plugin-settings": (n) =>
    `these settings of the network plugin contain an old address; update them and restart all of its pods before you remove that address: ${n.references.join(", ")}`,
  "plugin-unknown": (n) =>
    `failed to search the network plugin's settings for the old addresses (${n.reason ?? "the API is down"}); after the change, repeat the command with --dry-run`,
  "members-omitted": (n) =>
    `these etcd members are left out: ${n.names.join(", ")}; after the change, remove the lost ones that are still in etcd's member list`,
  "peer-urls-kept": (n) =>
    `etcd ${n.version} keeps the old peer URLs in its database file, and etcd 3.6 would use them and could lose its quorum: upgrade every member to the latest 3.5 (at least 3.5.20) before 3.6`,
  "budgets-unknown": (n) =>
    `failed to read the PodDisruptionBudgets (${n.reason}), so the restarts may violate one; respecting them needs the permission to create pods/eviction`,
  "nodes-skipped": (n) =>
    `skipped because unreachable: ${n.nodes.join(", ")}; renew them later with the same command`,
  "manager-not-in-plan": () =>
    "the node that runs the distribution's management server is not in this plan: it keeps the old certificates and copies them to any node whose role changes; add it to the cluster file (roles: [worker])",
  "members-not-in-plan": (n) =>
    `etcd has ${n.members} members, but the nodes in this plan run only ${n.found} of them: the other members keep their old certificates; add their nodes to the cluster file, unless they have left the cluster`,
  "etcd-not-in-plan": (n) =>
    n.servers.every((url) => url.startsWith("http://"))
      ? `etcd (${n.servers.join(", ")}) does not use TLS: no snapshot is taken, and its quorum is not checked`
      : `etcd (${n.servers.join(", ")}) runs on none of these nodes: no snapshot is taken, and its quorum and certificates are not checked. Only the readiness of the API servers is verified. To include etcd, add its hosts to the cluster file (roles: [etcd])`,
  "nodes-not-awaited": (n) =>
    n.because === "not-wanted"
      ? `${flags.minReady} 0: controller-managers are started without waiting for nodes to be Ready; after five minutes they evict pods from nodes that are not Ready`
      : `controller-managers are started without waiting for nodes to be Ready: node status cannot be queried, because no node has both a usable API server and an admin.conf`,
  "swap-window": (n) =>
    `${distinct(n.consumers).join(", ")} reads its files at every handshake: a handshake can fail in the microseconds between replacing the key and the certificate; to avoid this, use ${flags.keepKey} or stop the process first`,
  "restart-needed": (n) =>
    n.isRecovery
      ? `after the renewal, restart each process on all nodes together, because renewed etcd members reject expired ones. Use this order: ${distinct(n.consumers).join(", ")}`
      : `after the renewal, restart these processes to load the new certificates (${n.isTogether === true ? "if etcd's certificates expired on all nodes, restart all etcd members together" : "one node at a time"}): ${distinct(n.consumers).join(", ")}`,
  "members-together": (n) =>
    `etcd has ${n.members} members and this member's certificates have expired. If the other members' certificates have also expired, do not renew this node alone: quorum returns only if the members are renewed together`,
  "authority-bundle": (n) =>
    `the file of CA ${n.authority} contains several certificates; the one that matches the key is used for signing`,
  "mode-kept-open": (n) =>
    `this file keeps mode ${n.mode}, which lets other users read the private key: ${n.address}`,
  "answer-unmatched": (n) =>
    `not installed: ${n.subject} (serial ${n.serialHex}) in ${n.address}: ${unmatched[n.because]}`,
  "answer-unreadable": (n) => `failed to read ${n.address}: ${n.reason}`,
  "answer-none": () => "no signed certificate was found in the directory (CA certificates are ignored)",
  "answer-awaited": (n) => `still waiting for a signed certificate: ${n.names.join(", ")}`,
  "group-loses-key": (n) =>
    `the key file's mode changes from ${n.mode} to ${n.newMode}, so a process that reads it through group ${n.gid} (not as owner or root) loses access; make that process's user the file's owner first (chown), or run chmod g+r right after the renewal: ${n.address}`,
  reconstructed: (n) =>
    `no old certificate was found for ${n.slots.join(", ")}: recreated from the node's configuration; compare any SANs with the load balancer and the other control-plane nodes`,
  "authority-restored": (n) =>
    `CA ${n.authority} is restored from ${n.from}; it must be the same on every control-plane node, so compare the fingerprints`,
  "authority-made-anew": (n) =>
    `this creates a new CA ${n.authority}. First check the control-plane nodes that are not in this plan: if one still has the old CA, stop and copy its certificate and key here. With a new CA, aggregated APIs (metrics-server) fail until every API server has it: copy it to each control-plane node that lacks it, renew front-proxy-client there and restart the API server`,
  "authority-renewed": (n) =>
    `CA ${n.authority} is renewed with its existing key: it expires on ${formatDate(n.newNotAfter)} instead of ${formatDate(n.notAfter)}; the certificates that it signed stay valid (${n.below}), and each is verified before any file is written`,
  "authority-elsewhere": (n) =>
    `only this node gets the renewed CA: other nodes keep the old certificate of ${n.authorities.join(", ")}, which expires on ${formatDate(n.notAfter)}; use -f FILE to update all nodes in one run`,
  "authority-due": (n) =>
    n.hasEnded
      ? `the CA has expired: ${n.authorities.join(", ")} (${formatDate(n.notAfter)}); all certificates that it signed are rejected, regardless of their expiry dates`
      : `the CA expires soon: ${n.authorities.join(", ")} (${formatDate(n.notAfter)}); after that, all certificates that it signed are rejected`,
  "setting-changed": (n) =>
    `${n.name} in ${n.path} on ${n.node} changes from ${n.from} to ${n.to}: certificates that other tools later issue on that node get this validity period`,
  "manifest-returned": (n) =>
    `the manifest ${n.path} on ${n.node} is currently at ${n.from}: Perennial will restore it, and its pod will start with the other components`,
  "authority-for-decades": (n) =>
    `CA ${n.authority} would be valid until ${formatDate(n.newNotAfter)}: a stolen key stays usable until then, and 32-bit programs fail on dates from 2038`,
  "authority-in-api": (n) =>
    `this plan does not update Kubernetes API objects: ConfigMap cluster-info in kube-public and running pods keep the old certificate of CA ${n.authority}; after ${formatDate(n.notAfter)}, no node can join and these pods cannot reach the API; see docs/guides/renew-ca.md for the commands`,
  "key-pair-missing": (n) =>
    `${n.path} is missing and is never recreated, because every service account token depends on it`,
  "process-from-record": (n) =>
    `${n.consumer} is not running; it is started with the command recorded on ${formatDate(n.recordedAt)}: ${n.command}`,
  "api-pauses": () =>
    "while the hosted control plane's pods restart, its API server accepts no changes, such as new policies or objects; running workloads and their traffic are not affected",
  "stays-expired": (n) =>
    [
      `stays expired: ${n.slots.join(", ")}`,
      ...(n.unproven.length === 0
        ? []
        : [`so the health and served certificates of ${n.unproven.join(", ")} are not verified`]),
      ...(n.isWriteProved ? [] : ["writes to the API are not verified"]),
      "a plan without certificate names renews everything that is due for renewal",
    ].join("; "),
  "clock-ahead": (n) => `${clockAheadEn(n)}; if the clock is ahead, correct it and do not renew`,
  "clock-accepted": (n) =>
    `${flags.acceptClock}: the clock is assumed to be correct, although ${n.doubts.map((doubt) => wordRefusal(refusals, doubt)).join("; ")}`,
  "volatile-directory": (n) =>
    `${n.node}: ${n.path} will be lost at the next reboot, because ${n.directory} is emptied at boot; move it and its key to a persistent directory and update the configuration that names them (for a kubelet, --cert-dir and its kubeconfig)`,
  "client-is-no-link": (n) =>
    `${n.path} is a regular file, so the kubelet of ${n.node} would never rotate it: it is replaced with a symbolic link to a dated file, as the kubelet expects`,
  "kubelet-client-needs-binding": () =>
    "apiserver-kubelet-client is recreated without an organization (O) in its subject, as this version of kubeadm does",
  "bootstrap-not-needed": (n) =>
    `${n.path} is missing, but you do not need to create it: the kubelet reads it only if it has no valid certificate, and this plan puts a valid certificate in ${n.file}`,
  ...leftBehind,
  "kubelet-serving-untrusted": kubeletServing.untrusted,
  "kubelet-serving-left": (n) =>
    n.isRotated
      ? `${n.path} has expired and is not renewed: a new certificate requires an approved CSR; when the API is available, restart the kubelet and approve its CSR`
      : `${n.path} has expired and is not renewed: it is self-signed; to regenerate it, move it and its key away and restart the kubelet`,
};

const head = {
  dead: ({ count, nodes, names }: ExpiredNames, comma: string) =>
    count === 0
      ? "Expired:   none"
      : `Expired:   ${counted(count, "certificate")}${nodes > 1 ? ` on ${nodes} nodes` : ""}: ${names.join(comma)}`,
  restarts: (consumers: readonly string[], byHand: readonly string[], comma: string) =>
    consumers.length > 0
      ? `Restarts:  ${consumers.join(comma)}`
      : `Restarts:  none${byHand.length === 0 ? "" : `; only files are changed, restart afterwards: ${distinct(byHand).join(comma)}`}`,
  takes: (minutes: number, isOutage: boolean) =>
    minutes === 0
      ? "Duration:  a few seconds"
      : `Duration:  allow ${minutes} min${isOutage ? "; etcd and the API are unavailable meanwhile" : ""}`,
  together: (together: Together) => {
    if (typeof together === "object" && "away" in together)
      return `Scope:     all reachable nodes; renew afterwards: ${together.away.join(", ")}`;
    if (typeof together === "object")
      return `Scope:     this node; etcd has ${together.members} members: if the others have expired too, renew all control-plane nodes in one run`;
    const how = {
      all: "all control-plane nodes together",
      "one-by-one": "one control-plane node at a time",
      "one-by-one-with-quorum": "one control-plane node at a time; etcd keeps its quorum",
      "same-authority":
        "this node; any other nodes also need the new CA certificate: run the same command with -f FILE",
      own: "this hosted control plane only; others in the hosting cluster have their own certificates",
      alone: "this node; any other control-plane nodes have separate certificates",
    };
    return `Scope:     ${how[together]}`;
  },
  lifetime: lifetimes.summary,
  first: (action: string) => `First:     ${action}`,
  clock: (notice: Extract<Notice, { readonly code: "clock-ahead" }>) => `Clock:     ${clockAheadEn(notice)}`,
  undo: (command: string, wasExpired: boolean) =>
    `Rollback:  ${wasExpired ? "restores the expired certificates: " : ""}${command}`,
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
  shortPlan: {
    columns: { nodes: "NODES", expires: "EXPIRES" },
    moreNodes: (names: string, count: number) => `${names} and ${count} more`,
    order: (steps: string) => `Order:     ${steps}`,
    rolling: (nodes: string, hasLeader: boolean) =>
      `${nodes}${hasLeader ? " (except that the etcd leader goes last)" : ""}`,
    workers: "workers",
    details: `Add ${flags.verbose} to see every file, step and restart reason.`,
  },
  day: (at: number) => formatDay(at),
  filesBelow: (files: string, folder: string): string => `${files} (in ${folder})`,
  short: {
    expired: "expired",
    expiring: "expires soon",
    follows: "copy",
    missing: "missing",
    truncated: "truncated",
    signed: "externally signed",
  },
  restored: "restored",
  madeAnew: "recreated",
  sameKey: "new certificate for the same key",
  trustCorrected: "trusted CA updated",
  madeWith: (names: string) => `recreated with ${names}`,
  reconstructedSubject: (names: string) =>
    `no old certificate was found for ${names}: the subject is derived from the node's configuration`,
  nameSource: (source: string) => nameSources[source] ?? source,
  nameFrom: (name: string, sources: string) => `${name} (from ${sources})`,
  keptKey: "kept",
  newOnes: (span: string, authorities: string, isCorrected: boolean) =>
    `New certificates: same subject, SANs and usages${isCorrected ? " except as noted below" : ""}; valid for ${span}, or until their CA expires; signed by ${authorities}.`,
  selfSigned: kubeletServing.selfSigned,
  selfSignedStep: kubeletServing.selfSignedStep,
  onEach: (nodes: string) => `Rows without a node apply to ${nodes}.`,
  installed: (authorities: string) =>
    `Externally signed certificates, verified against their CSRs and the stored ${authorities}.`,
  others: (count: number) => `${count} others`,
  kept: (names: string, reason: string) => `Kept: ${names} (${reason})`,
  /** Precedes the description of a phase. */
  phaseLabel: (name: string, _id: string) => `${name}: `,
  forget: "clean up",
  rotationSummary: (stage: string, written: number, removed: number) =>
    `Key rotation, stage ${stage}: ${counted(written, "file")} to write, ${removed} to delete.`,
  forgetLine: (count: number) =>
    `remove the saved ${count === 1 ? "copy of the CSR's private key, which is" : `copies of the ${count} CSR private keys, which are`} now installed`,
  takeAnswers: (count: number) =>
    `load ${counted(count, "signed certificate")} and the private keys of their CSRs`,
  archiveLine: ({ place, recipients, keysOf }: ArchiveWords) =>
    keysOf === null
      ? `encrypt the backups for ${recipients}, write the archive to ${place} and verify it`
      : `keys of ${keysOf.nodes} leave their ${keysOf.count === 1 ? "node" : "nodes"}, encrypted to ${recipients}: the backups are written to ${place} on this machine and verified`,
  notRenewed: (names: string, reason: string) => `Skipped, not renewed: ${names} (${reason})`,
  joiner: "; ",
  title: (cluster: string, nodes: string, profile: string) =>
    `Plan for cluster ${cluster}, ${nodes} (profile ${profile})`,
  span: (ms: number) => spanEn(ms),
  sansAdded: (sans: string) => `adds ${sans}`,
  endpoints: endpointWords,
  noticesHeading: "Note:",
  refusalsHeading: "Refused:",
  wayOn: "->",
  stepsHeading: "Steps, in this order:",
  ifNeeded: (process: string) => `${process} (if needed)`,
  onNodes: (names: string) => ` (${names})`,
  onNode: (node: string) => `on ${node}`,
  guards: (written: number, read: number) =>
    `Precondition: the ${counted(written, "file")} that the plan replaces and the ${read} that it only reads must not change before it is applied.`,
  undo: (command: string) =>
    `Rollback: ${command} restores content, mode, owner and links. A failed run reports which changes it has already rolled back.`,
  digest: (digest: string) => `Digest: ${digest}`,
  nothing: "Nothing to do: no certificate is due for renewal.",
  nothingOnNodes: "No certificate on the nodes needs to be renewed.",
  nothingSigned: "Nothing to install: no signed certificate matches a pending CSR.",
  leftOut: (count: number) =>
    `Skipped: ${counted(count, "certificate")} that this plan does not renew; see above.`,
  refused: (count: number) =>
    `Refused: the plan cannot be applied for ${count === 1 ? "1 reason" : `${count} reasons`}.`,
  summary: (renew: number, follow: number, keep: number, leftOut: number) =>
    `Plan: ${renew} to renew, ${counted(follow, "copy", "copies")} to update, ${keep} unchanged${leftOut === 0 ? "" : `, ${leftOut} skipped`}.`,
};
