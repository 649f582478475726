// English: the output of `check`.
import type { Severity } from "../../../core/model/checks/finding.ts";
import { formatDate } from "../../time.ts";
import { counted } from "../phrases/en.ts";

export interface CheckCounts {
  readonly critical: number;
  readonly warning: number;
  readonly info: number;
}

const severities: Readonly<Record<Severity, string>> = {
  critical: "CRITICAL",
  warning: "WARNING",
  info: "INFO",
};

export const check = {
  severities,
  colon: ": ",
  comma: ", ",
  searched: "The search covers ~/.kube, parts of /etc, /opt and /srv, and paths in use, not the whole disk.",
  searchSkips: "It skips backups, hidden files, links to directories, keystores and Secret manifests.",
  sharedProblem: (cause: string) =>
    `${cause}; the certificates of these nodes were not checked and cannot be renewed`,
  onNodes: (names: string, nodes: string) => `${names} (on each of ${nodes})`,
  /** The same headings as kubeadm's, where it has them. */
  headings: {
    certificate: "CERTIFICATE",
    authority: "CERTIFICATE AUTHORITY",
    external: "EXTERNALLY MANAGED",
    other: "OTHER CERTIFICATE",
    path: "PATH",
    expires: "EXPIRES",
    residual: "RESIDUAL TIME",
    follows: "FOLLOWS",
    node: "NODE",
    serial: "SERIAL",
    key: "KEY",
    sans: "SANS",
    origin: "ORIGIN",
    kubeconfig: "KUBECONFIG",
    user: "USER",
    verdict: "STATUS",
  },
  /** kubeadm writes `!MISSING! name`; the two other states follow its example. */
  marks: { ok: "", missing: "!MISSING! ", unreadable: "!UNREADABLE! ", broken: "!BROKEN! " },
  date: formatDate,
  /** The residual time of an expired certificate. */
  over: "<invalid>",
  yes: "yes",
  no: "no",
  /** How a path was discovered. */
  origins: { default: "default", scan: "found" },
  kubeletRotates: "(rotated by the kubelet)",
  kubeletEmbedded: "(embedded: not rotated)",
  verdicts: { works: "works", fails: "fails", "other-cluster": "other cluster", unknown: "unknown" },
  unmanaged: "(none)",
  outsideKubeadm: "(renewable; not listed by kubeadm)",
  partlyChecked: "Partly checked, with no problems in the checked part",
  notChecked: (items: string, more: number) =>
    `Partly checked. Not checked: ${items}${more > 0 ? ` and ${more} more` : ""}`,
  allWell: (certificates: number, authorities: number, node: string, at: number) =>
    `no problems found: ${counted(certificates, "certificate")} and ${counted(authorities, "CA")} on ${node} as of ${formatDate(at)}`,
  firstEnd: (name: string, notAfter: number, residual: string) =>
    `; ${name} expires first, on ${formatDate(notAfter)} (${residual})`,
  adviceForToday: (command: string) =>
    `That advice applies on the date of --at. To see what to do today: ${command}`,
  summary: (counts: CheckCounts, node: string, at: number, hasWritten: boolean) =>
    `${[
      counted(counts.critical, "critical", "critical"),
      counted(counts.warning, "warning"),
      counted(counts.info, "note"),
    ].join(
      ", ",
    )} on ${node} as of ${formatDate(at)}; ${hasWritten ? "nothing was changed, except that a test object was created and deleted" : "nothing was changed"}`,
  nodes: (names: readonly string[]) =>
    names.length === 1 ? (names[0] ?? "") : counted(names.length, "node"),
};
