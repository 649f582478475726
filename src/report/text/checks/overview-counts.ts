// Builds the counts in the first line of the overview. Certificate problems are counted separately from other findings.
import { isPermissionFinding } from "../../../core/checks/unreadable.ts";
import type { AnyFinding, Severity } from "../../../core/model/checks/finding.ts";
import { cliMessages } from "../../cli-messages.ts";
import type { Language } from "../../language.ts";
import { painter, severityStyles } from "../color.ts";

/** Findings about runs, nodes and processes. They do not mean that a certificate is expired or unusable. */
const noCertificate: ReadonlySet<AnyFinding["code"]> = new Set([
  "api-inaccessible",
  "backend-not-checked",
  "clock-ahead",
  "in-cluster-not-checked",
  "rotation-change-missing",
  "rotation-open",
  "run-unfinished",
  "run-locked",
  "runs-unreadable",
  "journal-unreadable",
  "node-address-lost",
  "node-unreachable",
  "left-over-temporary",
  "etcd-cluster-unwell",
  "manifest-copied",
  "manifest-missing",
  "named-unread",
  "pod-loses-certificate",
  "process-unclear",
] as const);

interface DisplayOptions {
  readonly lang: Language;
  readonly hasColor: boolean;
}

/**
 * Returns phrases that state the number of problems, or an empty list if there are no problems.
 * A problem that occurs on several nodes is counted once per node.
 */
export function formatProblemCounts(
  findings: readonly AnyFinding[],
  { lang, hasColor }: DisplayOptions,
): readonly string[] {
  const paint = painter(hasColor);
  const { bare } = cliMessages(lang);
  const urgent = findings.filter(({ severity }) => severity !== "info");
  const unread = new Set(
    urgent.filter(isPermissionFinding).map(({ address, node }) => `${node}${address.path}`),
  );
  const others = urgent.filter(({ code }) => noCertificate.has(code)).length;
  const own = urgent.filter((finding) => !noCertificate.has(finding.code) && !isPermissionFinding(finding));
  const subjects = (severity: Severity): ReadonlySet<string> =>
    new Set(own.filter((finding) => finding.severity === severity).map(subjectOf));
  // An expired certificate is only a warning if nothing verifies it, but it counts as expired.
  const expired = own.filter(({ code }) => code === "certificate-expired").map(subjectOf);
  const unusable = new Set([...subjects("critical"), ...expired]);
  const warningCount = [...subjects("warning")].filter((subject) => !unusable.has(subject)).length;
  const certificates = unusable.size + warningCount;
  return [
    ...(unread.size > 0 ? [paint(severityStyles.critical, bare.unread(unread.size))] : []),
    ...(unusable.size > 0
      ? [
          paint(
            severityStyles[subjects("critical").size > 0 ? "critical" : "warning"],
            bare.dead(unusable.size),
          ),
        ]
      : []),
    ...(warningCount > 0
      ? [
          paint(
            severityStyles.warning,
            unusable.size > 0 ? bare.dying(warningCount) : bare.warned(warningCount),
          ),
        ]
      : []),
    ...(others > 0
      ? [paint(severityStyles.warning, certificates > 0 ? bare.others(others) : bare.matters(others))]
      : []),
  ];
}

function subjectOf({ slot, node, name }: AnyFinding): string {
  return slot ?? `${node}/${name}`;
}
