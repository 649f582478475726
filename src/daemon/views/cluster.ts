// Renders the details of a cluster. Certificates that are equal on several nodes share a line.
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import type { RenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { dayMs } from "../../core/model/duration.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { Language } from "../../report/language.ts";
import { localizeActions } from "../../report/text/action-text.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { renderFindingGroups } from "../../report/text/checks/finding-text.ts";
import { inLocalTime } from "../../report/time.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { getPlanId } from "../model/plan-id.ts";
import { type ClusterRecord, findOpenPlan } from "../model/records.ts";
import {
  toFindingContext,
  type ScanResult,
  type ScannedCertificate,
  type ServedCertificate,
} from "../model/scan-result.ts";
import { isAutomaticRenewalPaused } from "../policy/approval.ts";
import { isRenewable, isScheduledExpiry, groupFindingsByCode } from "../policy/findings.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import { hasAutomaticRenewal } from "../policy/renewal.ts";
import type {
  ClusterView,
  ShownAuthority,
  ShownCertificate,
  ShownFinding,
  StoredLine,
  UsedLine,
} from "./documents.ts";
import { withoutBypasses } from "./guarded-commands.ts";
import { toInClusterView } from "./in-cluster.ts";
import { toClusterRow } from "./overview.ts";

export function toClusterView(source: Reconciled, now: number, lang: Language): ClusterView {
  const { path, isScanOnly } = source.record.file;
  const { scan } = source.assessment;
  return {
    row: toClusterRow(source, now, lang),
    nodes: scan?.nodes ?? [],
    policy: describePolicy(source.record, now, lang),
    look: toolCommand(["-f", path])(isScanOnly || isLive(scan) ? "verify" : "check"),
    findings: scan === null ? [] : groupFindings(scan, source, lang),
    ...describeEarlyRenewal(source),
    authorities: scan === null ? [] : groupByAuthority(scan, { now, lang }),
    ...(scan?.inCluster && { inCluster: toInClusterView(scan.inCluster) }),
  };
}

function describeEarlyRenewal({ record, assessment }: Reconciled): Pick<ClusterView, "earlyRenewal"> {
  const { status, reason, scan } = assessment;
  const isIdle = status === "healthy" || status === "due" || reason.code === "partly-checked";
  if (
    !isIdle ||
    reason.code === "run-open" ||
    record.file.isScanOnly ||
    !scan?.certificates.some(isRenewable)
  )
    return {};
  const plan = findOpenPlan(record);
  // The plan of a due automatic renewal can be started earlier too.
  return assessment.action?.kind === "plan" || assessment.wasPlanEmpty
    ? {}
    : { earlyRenewal: { plan: plan && getPlanId(plan) } };
}

/** Checks whether the nodes have running processes to verify. A directory has none. */
function isLive(scan: ScanResult | null): boolean {
  if (scan === null) return true;
  const { proved, failed, skipped } = scan.probes;
  return proved + failed + skipped > 0;
}

function describePolicy(record: ClusterRecord, now: number, lang: Language): string {
  const [{ policy, isScanOnly }, messages] = [record.file, serveMessages(lang).policy];
  if (isScanOnly) return messages.scanOnly;
  return hasAutomaticRenewal(policy) && isAutomaticRenewalPaused(record, now)
    ? messages.paused
    : policyText(policy, lang);
}

export function policyText({ leaves, before }: RenewalPolicy, lang: Language): string {
  const { policy } = serveMessages(lang);
  const span = "ms" in before ? policy.days(before.ms) : policy.share(before.share);
  return leaves === "alone" ? policy.alone(span) : policy.ask(span);
}

/** Merges the findings with the same code where possible, and sorts them by urgency. */
function groupFindings(
  scan: ScanResult,
  { record, assessment: { scheduledSlots } }: Reconciled,
  lang: Language,
): readonly ShownFinding[] {
  const context = toFindingContext(scan, record.file.targetArgs);
  const render = (code: string, findings: readonly AnyFinding[]): readonly ShownFinding[] =>
    inLocalTime(() =>
      renderFindingGroups(findings, context, lang).map(
        ({ severity, sentence, summary, names, next, actions }) => ({
          code,
          severity,
          sentence,
          summary,
          names,
          ...withoutBypasses(record, { next, actions: localizeActions(actions, lang) }),
        }),
      ),
    );
  const renderGroups = (isScheduled: boolean): readonly ShownFinding[] => {
    const findings = scan.findings.filter((one) => isScheduledExpiry(one, scheduledSlots) === isScheduled);
    return groupFindingsByCode(scan, findings).flatMap((group) => render(group[0]?.code ?? "", group));
  };
  const text = serveMessages(lang).renewalScheduled;
  const scheduled = { severity: "info", next: [text], actions: [{ text }] } as const;
  const shown = [...renderGroups(false), ...renderGroups(true).map((one) => ({ ...one, ...scheduled }))];
  // These are not merged, because they are ranked by effect.
  const inCluster = (scan.inCluster?.findings ?? []).flatMap((one) => render(one.code, [one]));
  const order = ["critical", "warning", "info"];
  // An unfinished run blocks every other action. An expiry is usually the cause of the other findings.
  const rank = ({ severity, code }: ShownFinding): number =>
    code === "run-unfinished" ? -1 : order.indexOf(severity) * 3 + (code.endsWith("-expired") ? 0 : 1);
  return [
    ...shown.map((one) => ({ one, rank: rank(one) })),
    ...inCluster.map((one) => ({ one, rank: order.indexOf(one.severity) * 3 + 2 })),
  ]
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ one }) => one);
}

interface ViewContext {
  readonly now: number;
  readonly lang: Language;
}

function groupByAuthority(scan: ScanResult, context: ViewContext): readonly ShownAuthority[] {
  const names = [...new Set(scan.certificates.map(({ authority }) => authority))];
  const used = listUses(scan, context);
  return names.map((name) => {
    const members = scan.certificates.filter(({ authority }) => authority === name);
    const caCopies = members.filter(({ kind }) => kind === "authority");
    const leaves = groupBy(
      members.filter(({ kind }) => kind === "leaf"),
      (one) => one.name,
    );
    const certificates = [...(caCopies.length > 0 ? [caCopies] : []), ...leaves.values()];
    return {
      name,
      notAfter: earliestExpiry(caCopies),
      certificates: certificates.map((group) => mergeCertificates(group, used, context)),
    };
  });
}

function earliestExpiry(certificates: readonly ScannedCertificate[]): number | null {
  const dates = certificates.flatMap(({ notAfter }) => notAfter ?? []);
  return dates.length === 0 ? null : Math.min(...dates);
}

/** Merges the certificates that have the same name on different nodes. */
function mergeCertificates(
  group: readonly ScannedCertificate[],
  used: readonly CertificateUse[],
  { now, lang }: ViewContext,
): ShownCertificate {
  const [first] = group;
  if (first === undefined) throw new TypeError("a group without certificates");
  const mergeValues = (value: (one: ScannedCertificate) => string): string => {
    const values = new Set(group.map(value));
    if (values.size < 2) return value(first);
    return group.map((one) => `${one.node} ${value(one)}`).join(", ");
  };
  const serials = new Set(group.map(({ node, serialHex }) => `${node} ${serialHex}`));
  return {
    name: first.name,
    notBefore: first.notBefore,
    notAfter: earliestExpiry(group),
    subject: mergeValues(({ subject }) => subject),
    serial: mergeValues(({ serialHex }) => serialHex),
    sha256: mergeValues(({ sha256 }) => sha256),
    sans: [...new Set(group.flatMap(({ sans }) => sans))],
    usages: [...new Set(group.flatMap(({ usages }) => usages))],
    keyAlgorithm: mergeValues(({ keyAlgorithm }) => keyAlgorithm),
    stored: listLocations(group, now, lang),
    used: groupUses(used.filter(({ node, serialHex }) => serials.has(`${node} ${serialHex}`))),
  };
}

function listLocations(
  group: readonly ScannedCertificate[],
  now: number,
  lang: Language,
): readonly StoredLine[] {
  const { stored: messages } = serveMessages(lang);
  const byExpiryDay = groupBy(
    group.filter(({ notAfter }) => notAfter !== null),
    ({ notAfter }) => Math.floor((notAfter ?? 0) / dayMs),
  );
  const [usual] = [...byExpiryDay.values()].toSorted((a, b) => b.length - a.length);
  const differs = (one: ScannedCertificate): string | null => {
    if (one.state !== "ok") return messages.states[one.state];
    if (one.readAt !== undefined) return messages.lastKnown(one.readAt, now);
    return one.notAfter === null || usual?.includes(one) === true ? null : messages.ends(one.notAfter, now);
  };
  const lines = groupBy(group, (one) => `${one.path}\0${differs(one) ?? ""}`);
  return [...lines.values()].flatMap((members) => {
    const [first] = members;
    if (first === undefined) return [];
    const line = { nodes: members.map(({ node }) => node), path: first.path, differs: differs(first) };
    return [first.readAt === undefined ? line : { ...line, lastKnownAt: first.readAt }];
  });
}

interface CertificateUse {
  readonly node: string;
  /** The serial number of the corresponding certificate on disk. */
  readonly serialHex: string;
  readonly by: string;
  readonly how: UsedLine["how"];
  readonly differs: string | null;
}

/** Lists the processes that serve or load each certificate. An outdated one is attributed to the certificate on disk. */
function listUses(
  { served, loaded, certificates, findings }: ScanResult,
  { now, lang }: ViewContext,
): readonly CertificateUse[] {
  const { stored: messages } = serveMessages(lang);
  const presented = served.map((one): CertificateUse => {
    const stale = findings.find(
      (finding) =>
        finding.code === "served-differs" &&
        finding.node === one.node &&
        finding.params.serialHex === one.serialHex,
    );
    const isStale = stale?.code === "served-differs";
    return {
      node: one.node,
      serialHex: isStale ? stale.params.storedSerialHex : one.serialHex,
      by: formatEndpoint(one),
      how: "served",
      differs: isStale ? messages.old(one.notAfter, now) : null,
    };
  });
  const serials = new Map(certificates.map(({ slot, serialHex }) => [slot, serialHex]));
  const isPresented = (node: string, serialHex: string, consumer: string): boolean =>
    presented.some(
      (one) => one.node === node && one.serialHex === serialHex && one.by.startsWith(`${consumer} `),
    );
  const inMemory = loaded.flatMap(({ node, consumer, slots, old }) =>
    slots.flatMap((slot): readonly CertificateUse[] => {
      const serialHex = serials.get(slot);
      if (serialHex === undefined || isPresented(node, serialHex, consumer)) return [];
      const differs = old.includes(slot) ? messages.oldInMemory : null;
      return [{ node, serialHex, by: consumer, how: "loaded", differs }];
    }),
  );
  return [...presented, ...inMemory];
}

/** Shortens `kube-apiserver 10.0.0.11:6443` to `kube-apiserver :6443`, so that the nodes can share a line. */
function formatEndpoint({ subject }: ServedCertificate): string {
  return subject.replace(/ \S*(:\d+)$/, " $1");
}

function groupUses(used: readonly CertificateUse[]): readonly UsedLine[] {
  const lines = groupBy(used, ({ by, how, differs }) => `${by}\0${how}\0${differs ?? ""}`);
  return [...lines.values()].flatMap((members) => {
    const [first] = members;
    if (first === undefined) return [];
    const { by, how, differs } = first;
    return [{ nodes: [...new Set(members.map(({ node }) => node))], by, how, differs }];
  });
}
